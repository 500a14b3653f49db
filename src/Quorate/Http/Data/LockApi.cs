using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Http.Responses;
using Quorate.Wire;

namespace Quorate.Http.Data;

/// <summary>The concurrency limits of requests for leases. Acquisitions may wait, and reads must not crowd out renewals.</summary>
internal sealed record LeaseRunners(DataRequestRunner Answers, DataRequestRunner Waits, DataRequestRunner Leases);

/// <summary>
/// The HTTP API for locks and elections (docs/reference/http.md). POST acquires a lease and returns a fencing token, with which PUT renews
/// and DELETE releases it. The lease is replicated, so any member can handle each request.
/// </summary>
internal sealed class LockApi(MemberClient member, LeaseRunners runners, PrimitiveKind kind)
{
    private bool IsLock => kind == PrimitiveKind.Lock;

    public Task HandleAsync(HttpContext context) =>
        context.Request.Method.ToUpperInvariant() switch
        {
            "POST" => runners.Waits.RunAsync(context, AcquireAsync),
            "PUT" => runners.Leases.RunAsync(context, RenewAsync),
            "DELETE" => runners.Leases.RunAsync(context, ReleaseAsync),
            _ => runners.Answers.RunAsync(context, ReadAsync),
        };

    private string Ended =>
        IsLock
            ? "this fence no longer holds the lock: its lease has ended"
            : "this fence no longer leads: its lease has ended, or the leader was asked to resign";

    private static Task SendLeaseAsync(HttpContext context, long fence, TimeSpan lease) =>
        Reply.JsonAsync(context, new LeaseJson(JsonLine.VersionOf(fence), lease.TotalSeconds));

    private async Task AcquireAsync(HttpContext context)
    {
        if (!IsLock) // released programs may send other parameters for a lock
            DataPath.AllowParameters(context, "lease", "wait", "candidate");
        var lease = LeaseQuery.LeaseOf(context);
        string? who = JsonLine.IfAny(context.Request.Query[IsLock ? "holder" : "candidate"].ToString());
        var acquiring = LongRequest.PollAsync(context, (wait, ended) => LockOf(context).TryAcquireAsync(who, wait, lease, ended));
        if (await acquiring.ConfigureAwait(false) is { } fence)
            await SendLeaseAsync(context, fence, lease).ConfigureAwait(false);
        else
            await Reply
                .ErrorAsync(context, 409, IsLock ? "the lock is held by another client" : "another candidate is the leader")
                .ConfigureAwait(false);
    }

    private async Task RenewAsync(HttpContext context)
    {
        var held = LockOf(context);
        long fence = LeaseQuery.TokenOf(context, "fence");
        var lease = LeaseQuery.LeaseOf(context);
        bool isRenewed = await held.RenewAsync(fence, lease).ConfigureAwait(false);
        await (isRenewed ? SendLeaseAsync(context, fence, lease) : Reply.ErrorAsync(context, 404, Ended)).ConfigureAwait(false);
    }

    private Task ReleaseAsync(HttpContext context) =>
        Reply.DoneOrMissingAsync(context, LockOf(context).ReleaseAsync(LeaseQuery.TokenOf(context, "fence")), Ended);

    private Task ReadAsync(HttpContext context) =>
        DataPath.Of(context) is { Key: "requests" } path
            ? new PrimitiveApi(member).ListRequestsAsync(context, (QuoratePrimitiveKind)kind, path.Name)
            : SendHolderAsync(context, NameOf(context));

    private async Task SendHolderAsync(HttpContext context, string name)
    {
        var group = member.GroupOf(context);
        var holder = await (IsLock ? group.GetLock(name).GetHolderAsync() : group.GetElection(name).GetLeaderAsync()).ConfigureAwait(false);
        await (
            holder is null
                ? Reply.ErrorAsync(context, 404, IsLock ? "the lock is not held" : "the election has no leader")
                : Reply.JsonAsync(context, new HolderJson(holder.Name, JsonLine.VersionOf(holder.Token), JsonLine.TimeOf(holder.Since)))
        ).ConfigureAwait(false);
    }

    private string NameOf(HttpContext context) => DataPath.NameOf(context, IsLock ? "a lock" : "an election");

    private LeasedLock LockOf(HttpContext context)
    {
        string name = NameOf(context);
        return new(member.GroupOf(context).PartitionOf(name), name, kind);
    }
}
