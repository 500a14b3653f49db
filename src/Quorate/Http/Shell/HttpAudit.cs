using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Http;
using Quorate.Runtime.Faces;
using Quorate.Shell;

namespace Quorate.Http;

/// <summary>Writes the audit line of one HTTP request.</summary>
/// <param name="audit">The audit log.</param>
/// <param name="context">The request.</param>
/// <param name="who">The caller's name; the caller's address is used if it is empty.</param>
internal sealed class HttpAudit(IAudit audit, HttpContext context, string who)
{
    private readonly string _from =
        context.Connection.RemoteIpAddress is { } address ? new IPEndPoint(address, context.Connection.RemotePort).ToString() : "";

    /// <summary>Answers an authorized request, and records its outcome.</summary>
    public async Task RunAsync(RequestDelegate answer)
    {
        string outcome = "unknown: the request ended without a response";
        AuditLog.Caller.Value = _from;
        try
        {
            await answer(context).ConfigureAwait(false);
            if (context.Response.HasStarted || !context.RequestAborted.IsCancellationRequested)
                outcome = OutcomeOf(context.Response.StatusCode);
        }
        finally
        {
            Write(outcome);
        }
    }

    public void Write(string outcome)
    {
        var request = context.Request;
        string version = context.Response.Headers.ETag.ToString().Trim('"');
        long zxid = long.TryParse(version, NumberStyles.None, CultureInfo.InvariantCulture, out long parsed) ? parsed : 0;
        audit.Changed(new AuditedChange(who.Length > 0 ? who : _from, _from, "http " + request.Method.ToLowerInvariant(),
            $"{request.PathBase}{request.Path}{request.QueryString}", outcome, zxid));
    }

    private static string OutcomeOf(int status) => status < StatusCodes.Status300MultipleChoices ? IAudit.Done
        : string.Create(CultureInfo.InvariantCulture, $"{(status is 500 or 502 or 504 ? "unknown" : "refused")}: HTTP {status}");
}
