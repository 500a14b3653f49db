using Microsoft.AspNetCore.Http;
using Quorate.Http.Responses;

namespace Quorate.Http.Data;

/// <summary>The HTTP route that lists replicated state machines (docs/build/state-machines.md).</summary>
internal sealed class StateMachineApi(MemberClient member)
{
    public async Task ListAsync(HttpContext context)
    {
        var machines = member.GroupOf(context).ListStateMachinesAsync(context.Request.Query["prefix"].ToString());
        var (first, next) = await JsonPage.ReadAsync(context, machines, static one => one.Name, StateMachineJson.Of).ConfigureAwait(false);
        await Reply.JsonAsync(context, new StateMachinesJson(first, More: next is not null)).ConfigureAwait(false);
    }
}
