using System.Net;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Quorate.Runtime.Frontends;
using Quorate.Shell;
using Quorate.Typed;
using Quorate.Wire;

namespace Quorate.Http;

/// <summary>
/// Passes every HTTP request through the <see cref="AccessGate"/> (docs/design/access.md §4), and adds three rules. First, any web page in
/// an operator's browser can post to this port, so a request with a foreign origin is refused. Second, DNS rebinding can make such a page
/// look local, so an origin is accepted only if the host is an IP address or localhost, or the application has authorized the request.
/// Third, unless changes are open to anyone, the caller must send the operator's key or be authorized by the application.
/// </summary>
/// <param name="anyone">Whether changes need no key (httpChanges).</param>
/// <param name="memberHosts">The host names in the member's own settings.</param>
/// <param name="audit">Returns the audit log, which is opened when the member starts.</param>
internal sealed class HttpAccess(bool anyone, OperatorKey key, IReadOnlyCollection<string> memberHosts, Func<IAudit?> audit)
{
    /// <summary>Suffixes that public DNS does not serve (RFC 6762, RFC 8375, ICANN's .internal, and Kubernetes services).</summary>
    private static readonly string[] s_local = [".local", ".internal", ".localhost", ".home.arpa", ".svc"];

    private static readonly string[] s_proxyHeaders = ["Forwarded", "X-Forwarded-For", "X-Original-For", "X-Real-IP"];

    public static HttpAccess Of(IServed member, QuorateOptions options)
    {
        string[] addresses = [options.Peer, options.ZooKeeper, .. options.ParseMembers().Select(static m => m.Address)];
        string[] hosts = [.. addresses.Select(static address => Address.Parse(address, out _)?.Host).OfType<string>()];
        bool isOpen = Hosting.AuthenticationSettings.IsHttpOpen(options);
        return new(isOpen, new OperatorKey(options.Data), hosts, () => (member as QuorateMember)?.Audit);
    }

    /// <summary>Wraps a route's handler in the access checks.</summary>
    public HttpRoute Guard(HttpRoute route) => route with { Handler = context => HandleAsync(route, context) };

    private Task HandleAsync(HttpRoute route, HttpContext context)
    {
        if (route.Operations.FirstOrDefault(known => HttpMethods.Equals(known.Method, context.Request.Method)) is not { } row)
            return Reply.ErrorAsync(context, 405, $"the route {route.DisplayPath} does not support the method {context.Request.Method}");
        var request = new ClientRequest(row);
        context.Features.Set(IsAuthorized(context) ? new HttpCaller(CallerKind.Application, CallerName(context), User.Unrestricted)
            : HasValidKey(context) ? HttpCaller.Operator : anyone ? HttpCaller.Open : HttpCaller.None);
        var refusal = CheckOrigin(row, context)
            ?? (AccessGate.Authorize(UserOf(context), request) is null ? CheckHost(row, context) : OperatorRequiredError(context));
        var log = AccessGate.IsAudited(request, isRefused: refusal is not null) ? audit() : null;
        if (refusal is null)
            return log is null ? route.Handler(context)
                : new HttpAudit(log, context, row.Name, CallerName(context)).RunAsync(route.Handler);
        if (log is not null) new HttpAudit(log, context, row.Name, "").Write(IAudit.Refused + refusal.Error);
        return Reply.ErrorAsync(context, 403, refusal);
    }

    private User UserOf(HttpContext context) => anyone || IsAuthorized(context) || HasValidKey(context) ? User.Unrestricted : User.Unknown;

    private string CallerName(HttpContext context) => IsAuthorized(context) && context.User.Identity?.Name is { Length: > 0 } name ? name
        : HasValidKey(context) ? IAudit.Operator : "";

    private static ApiError? CheckOrigin(Operation row, HttpContext context)
    {
        bool servesData = row.Has(OperationTraits.ServesData);
        return (servesData || row.Writes) && IsFromAnotherSite(context)
            ? new ApiError($"a web page of another site may not {(servesData ? "read or change" : "change")} anything here", 0) : null;
    }

    /// <summary>Explains how to become an operator, and creates the key that the error names.</summary>
    private ApiError OperatorRequiredError(HttpContext context)
    {
        string shown = context.Request.Headers[OperatorKey.Header].ToString();
        try
        {
            key.Open();
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            string reason = KeyFileFor(context) is null ? "its data directory" : $"{key.File}: {no.Message}";
            return new ApiError($"changes need the operator's key, and it cannot be kept in {reason}", 0);
        }
        string error = shown.Length > 0
            ? $"that is not the operator's key of this member: it is in {KeyLocationFor(context)} on its machine"
            : $"changes need the operator's key of this member: run the command on its machine, where it can read {KeyLocationFor(context)}, "
                + $"or send its content as the header {OperatorKey.Header}";
        return new ApiError(error, 0, KeyFile: KeyFileFor(context));
    }

    /// <summary>Gets the path of the key for a caller on this machine. Other callers, also through a proxy, get null.</summary>
    private string? KeyFileFor(HttpContext context)
    {
        var (connection, headers) = (context.Connection, context.Request.Headers);
        bool isLocal = connection.RemoteIpAddress is not { } caller || IPAddress.IsLoopback(caller)
            || caller.Equals(connection.LocalIpAddress);
        return isLocal && !s_proxyHeaders.Any(headers.ContainsKey) ? key.File : null;
    }

    private string KeyLocationFor(HttpContext context) => KeyFileFor(context) ?? $"{Path.GetFileName(key.File)} in the data directory";

    /// <summary>
    /// A browser does not mark the reads of a page whose own name was made to resolve to this port. If no key is required, stored data are
    /// therefore served only under a host name that an outsider cannot own.
    /// </summary>
    private ApiError? CheckHost(Operation row, HttpContext context)
    {
        if (!anyone || !row.Has(OperationTraits.ServesData)) return null;
        string host = context.Request.Host.Host;
        if (IsIpOrLocalhost(host) || IsLocalName(host) || IsAuthorized(context)) return null;
        if (IsKey(context.Request.Headers[OperatorKey.Header].ToString())) return null; // this also creates the key that the error names
        return new ApiError($"{host} may be the name of another site: ask by the member's address, or send the content of "
            + $"{KeyLocationFor(context)} as the header {OperatorKey.Header}", 0, KeyFile: KeyFileFor(context));
    }

    /// <summary>Checks for a single word, a suffix that public DNS does not serve, or a name that the operator configured.</summary>
    private bool IsLocalName(string host) => !host.Contains('.', StringComparison.Ordinal)
        || s_local.Any(end => host.EndsWith(end, StringComparison.OrdinalIgnoreCase))
        || memberHosts.Contains(host, StringComparer.OrdinalIgnoreCase);

    private bool HasValidKey(HttpContext context) =>
        context.Request.Headers[OperatorKey.Header].ToString() is { Length: > 0 } shown && IsKey(shown);

    private bool IsKey(string shown)
    {
        try
        {
            return key.Matches(shown);
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            return false; // no key can be stored, so none is valid
        }
    }

    /// <summary>Returns whether the endpoint requires authorization, which the request must then have passed.</summary>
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
        return !IsIpOrLocalhost(context.Request.Host.Host) && !IsAuthorized(context);
    }

    private static bool IsIpOrLocalhost(string host) => host == "localhost" || IPAddress.TryParse(host.Trim('[', ']'), out _);
}
