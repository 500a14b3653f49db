using System.Net;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Quorate.Runtime.Faces;
using Quorate.Shell;

namespace Quorate.Http;

/// <summary>
/// The gate of the HTTP side: it authorizes and audits every request that changes something or reads stored data.
/// <list type="number">
/// <item>A page of another site, open in an operator's browser, can post to every port that the browser reaches.
/// Browsers name the page's origin, and programs do not: a foreign origin is refused.</item>
/// <item>Such a page can also have its own name lead to this port (DNS rebinding), and is then no foreign origin any more.
/// So an origin counts as ours only when the port was asked by an address or as localhost, or when the application authorized it.</item>
/// <item>Where the port is not the operators' own, a change of the cluster needs their key, or an authorization by the application.</item>
/// </list>
/// </summary>
/// <param name="anyone">Whether changes need no key (httpChanges).</param>
/// <param name="key">The operator's key.</param>
/// <param name="memberHosts">The host names in the member's own settings.</param>
/// <param name="audit">Returns the audit log, which is opened when the member starts.</param>
internal sealed class ChangeGuard(bool anyone, OperatorKey key, IReadOnlyCollection<string> memberHosts, Func<IAudit?> audit)
{
    /// <summary>Suffixes that public DNS does not serve (RFC 6762, RFC 8375, ICANN's .internal, and Kubernetes services).</summary>
    private static readonly string[] s_local = [".local", ".internal", ".localhost", ".home.arpa", ".svc"];

    public static ChangeGuard Of(IServed member, QuorateOptions options)
    {
        string[] addresses = [options.Peer, options.ZooKeeper, .. options.ParseMembers().Select(static m => m.Address)];
        string[] hosts = [.. addresses.Select(static address => Address.Parse(address, out _)?.Host).OfType<string>()];
        return new(options.HttpChanges == "anyone", new OperatorKey(options.Data), hosts, () => (member as QuorateMember)?.Audit);
    }

    /// <summary>Guards a route that needs no key, and only refuses changes from web pages of other sites.</summary>
    public RequestDelegate Writes(RequestDelegate answer) => Guard(WhyForeign, answer);

    /// <summary>Guards a route that changes the cluster.</summary>
    public RequestDelegate Changes(RequestDelegate answer) => Guard(context => WhyForeign(context) ?? WhyNoOperator(context), answer);

    /// <summary>
    /// Guards stored data, which take the same permission to read as to change. A browser does not mark the reads of a page whose own name
    /// was made to resolve to this port. If no key is required, the host name must therefore be one that an outsider cannot own.
    /// </summary>
    public RequestDelegate Data(RequestDelegate answer) => Guard(context => IsFromAnotherSite(context)
        ? new ApiError("a web page of another site may not read or change anything here", 0)
        : WhyNoOperator(context) ?? WhyForeignHost(context), answer);

    private RequestDelegate Guard(Func<HttpContext, ApiError?> whyNot, RequestDelegate answer) => context =>
    {
        var refusal = whyNot(context);
        var log = audit();
        if (refusal is null)
            return log is null || IsRead(context) ? answer(context) : new HttpAudit(log, context, Who(context)).RunAsync(answer);
        if (log is not null) new HttpAudit(log, context, "").Write("refused: " + refusal.Error);
        return Reply.RefuseAsync(context, 403, refusal);
    };

    private string Who(HttpContext context) => IsAuthorized(context) && context.User.Identity?.Name is { Length: > 0 } name ? name
        : ShowsKey(context) ? AuditLog.Operator : "";

    private static bool IsRead(HttpContext context) =>
        HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method);

    private static ApiError? WhyForeign(HttpContext context) =>
        IsRead(context) || !IsFromAnotherSite(context) ? null : new ApiError("a web page of another site may not change anything here", 0);

    private ApiError? WhyNoOperator(HttpContext context)
    {
        if (anyone || IsAuthorized(context)) return null;
        string shown = context.Request.Headers[OperatorKey.Header].ToString();
        try
        {
            if (key.Is(shown)) return null;
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            return new ApiError($"changes need the operator's key, and it cannot be kept in {key.File}: {no.Message}", 0);
        }
        string error = shown.Length > 0
            ? $"that is not the operator's key of this member: it is in {key.File} on its machine"
            : $"changes need the operator's key of this member: run the command on its machine, where it can read {key.File}, "
                + $"or send its content as the header {OperatorKey.Header}";
        return new ApiError(error, 0, KeyFile: key.File);
    }

    private ApiError? WhyForeignHost(HttpContext context)
    {
        string host = context.Request.Host.Host;
        if (!anyone || IsNoName(host) || IsLocalName(host) || IsAuthorized(context)) return null;
        if (IsKey(context.Request.Headers[OperatorKey.Header].ToString())) return null; // this also creates the key that the error names
        return new ApiError($"{host} may be the name of another site: ask by the member's address, or send the content of {key.File} as "
            + $"the header {OperatorKey.Header}", 0, KeyFile: key.File);
    }

    /// <summary>Checks for a single word, a suffix that public DNS does not serve, or a name that the operator configured.</summary>
    private bool IsLocalName(string host) => !host.Contains('.', StringComparison.Ordinal)
        || s_local.Any(end => host.EndsWith(end, StringComparison.OrdinalIgnoreCase))
        || memberHosts.Contains(host, StringComparer.OrdinalIgnoreCase);

    private bool ShowsKey(HttpContext context) =>
        context.Request.Headers[OperatorKey.Header].ToString() is { Length: > 0 } shown && IsKey(shown);

    private bool IsKey(string shown)
    {
        try
        {
            return key.Is(shown);
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            return false; // where no key can be kept there is none
        }
    }

    /// <summary>The endpoint asks for authorization, and the request has come through it.</summary>
    private static bool IsAuthorized(HttpContext context) =>
        context.GetEndpoint()?.Metadata is { } metadata
        && metadata.GetMetadata<IAuthorizeData>() is not null && metadata.GetMetadata<IAllowAnonymous>() is null;

    private static bool IsFromAnotherSite(HttpContext context)
    {
        var headers = context.Request.Headers;
        if (headers["Sec-Fetch-Site"].ToString() is "cross-site" or "same-site") return true;
        string origin = headers.Origin.ToString();
        if (origin.Length == 0) return false;
        if (!Uri.TryCreate(origin, UriKind.Absolute, out var page) || page.Authority != context.Request.Host.Value) return true;
        return !IsNoName(context.Request.Host.Host) && !IsAuthorized(context);
    }

    private static bool IsNoName(string host) => host == "localhost" || IPAddress.TryParse(host.Trim('[', ']'), out _);
}
