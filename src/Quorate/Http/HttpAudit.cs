using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Http;
using Quorate.Hosting;
using Quorate.Runtime.Frontends;
using Quorate.Transport.Sockets;

namespace Quorate.Http;

/// <summary>Writes the audit line of one HTTP request.</summary>
/// <param name="what">The name of its operation.</param>
internal sealed class HttpAudit(IAudit audit, HttpContext context, string what, bool omitsQuery)
{
    private readonly string _from = context.Connection.RemoteIpAddress is { } address
        ? Endpoints.Text(new IPEndPoint(address, context.Connection.RemotePort))
        : "";

    private string? _tracked;
    private string? _who;

    /// <summary>
    /// Awaits the change that a request makes, and takes the outcome from it. The status of an administrative response does not tell a
    /// refusal from an unknown outcome, and it can report a failure that came after the change.
    /// </summary>
    public static Task TrackAsync(HttpContext context, Task change) =>
        context.Features.Get<HttpAudit>() is { } line ? AuditLog.ObserveAsync(change, outcome => line._tracked = outcome) : change;

    /// <summary>Replaces the caller and the outcome in the line of a request that establishes who the caller is.</summary>
    public static void Describe(HttpContext context, string who, string outcome)
    {
        if (context.Features.Get<HttpAudit>() is { } line)
        {
            line._who = who;
            line._tracked = outcome;
        }
    }

    /// <summary>Answers an authorized request, and records its outcome.</summary>
    public async Task RunAsync(HttpCaller caller, RequestDelegate answer)
    {
        string outcome = "unknown: the request ended without a response";
        AuditLog.Caller.Value = (caller.Kind == CallerKind.User ? caller.Name : IAudit.Operator, _from);
        context.Features.Set(this);
        try
        {
            await answer(context).ConfigureAwait(false);
            if (context.Response.HasStarted || !context.RequestAborted.IsCancellationRequested)
                outcome = OutcomeOf(context.Response.StatusCode);
        }
        finally
        {
            Write(_who ?? caller.Name, _tracked ?? outcome);
        }
    }

    /// <param name="who">The caller's name; the caller's address is used if it is empty.</param>
    public void Write(string who, string outcome)
    {
        var request = context.Request;
        string version = context.Response.Headers.ETag.ToString().Trim('"');
        long zxid = long.TryParse(version, NumberStyles.None, CultureInfo.InvariantCulture, out long parsed) ? parsed : 0;
        audit.Changed(
            new AuditedChange(
                who.Length > 0 ? who : _from,
                _from,
                what,
                $"{request.PathBase}{request.Path}{(omitsQuery ? default : request.QueryString)}",
                outcome,
                zxid
            )
        );
    }

    private static string OutcomeOf(int status) =>
        status < StatusCodes.Status300MultipleChoices
            ? IAudit.Done
            : string.Create(CultureInfo.InvariantCulture, $"{(status is 500 or 502 or 504 ? "unknown" : "refused")}: HTTP {status}");
}
