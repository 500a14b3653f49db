using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Quorate.Hosting;
using Quorate.Http.SignIn;
using Quorate.Runtime.Frontends;
using Quorate.Shell;
using Quorate.Typed;
using Quorate.Wire;

namespace Quorate.Http;

/// <summary>
/// Authenticates every HTTP request, and passes it through the <see cref="SiteRules"/> and the <see cref="AccessGate"/>
/// (docs/internals/design/access.md §4).
/// </summary>
/// <param name="anyone">Whether changes need no credential (httpChanges).</param>
/// <param name="memberHosts">The host names in the member's own settings.</param>
/// <param name="audit">Returns the audit log, which is opened when the member starts.</param>
internal sealed class HttpAccess(bool anyone, OperatorKey key, IReadOnlyCollection<string> memberHosts, Func<IAudit?> audit)
{
    public const string Starting = "this member is starting; try again";

    private static readonly string[] s_proxyHeaders = ["Forwarded", "X-Forwarded-For", "X-Original-For", "X-Real-IP"];
    private static readonly TimeSpan s_recheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>An application may map one member under several prefixes, and a sign-out must apply to all of them.</summary>
    private static readonly ConditionalWeakTable<IServed, SignInTokens> s_tokens = [];

    public OperatorKey Key => key;

    public SiteRules Sites { get; } = new(memberHosts);

    public SignInTokens Tokens { get; init; } = new(key, static _ => null, TimeProvider.System);

    /// <summary>Returns whether the users are still to be read, so that a valid token cannot be told from a revoked one.</summary>
    private Func<bool> AwaitsUsers { get; init; } = static () => false;

    /// <summary>Gets the challenges with which commands prove the secret, or null if the member has none.</summary>
    private SecretChallenges? Challenges { get; init; }

    /// <summary>Returns the record of the previous secret's use, which exists once the member has started.</summary>
    private Func<PreviousSecretUse?> PreviousSecretUse { get; init; } = static () => null;

    public static HttpAccess Of(IServed member, QuorateOptions options)
    {
        string[] addresses = [options.Peer, options.ZooKeeper, .. options.ParseMembers().Select(static m => m.Address)];
        string[] hosts = [.. addresses.Select(static address => Address.Parse(address, out _)?.Host).OfType<string>()];
        var key = new OperatorKey(options.Data);
        var hosted = member as QuorateMember;
        bool allowsUsers = AuthenticationSettings.AllowsHttpUsers(options);
        User? FindUser(string name) => allowsUsers ? hosted?.Users?.FindForSignIn(name) : null;
        return new(AuthenticationSettings.IsHttpOpen(options), key, hosts, () => hosted?.Audit)
        {
            Tokens = s_tokens.GetValue(member, _ => new SignInTokens(key, FindUser, TimeProvider.System)),
            Challenges = options.Secret.Length == 0 ? null : new SecretChallenges(options, TimeProvider.System),
            PreviousSecretUse = () => hosted is null ? null : MemberRunner.Of(hosted).Tls?.PreviousSecretUse,
            AwaitsUsers = () => allowsUsers && hosted?.Users is null,
        };
    }

    /// <summary>Wraps a route's handler in the access checks.</summary>
    public HttpRoute Guard(HttpRoute route) => route with { Handler = context => HandleAsync(route, context) };

    private Task HandleAsync(HttpRoute route, HttpContext context)
    {
        if (route.Operations.FirstOrDefault(known => HttpMethods.Equals(known.Method, context.Request.Method)) is not { } row)
            return Reply.ErrorAsync(context, 405, $"the route {route.DisplayPath} does not support the method {context.Request.Method}");
        bool hasToken = TokenOf(context).Length > 0;
        if (hasToken && AwaitsUsers())
            return Reply.ErrorAsync(context, 503, Starting);
        if (hasToken)
            context.Response.Headers.CacheControl = "no-store"; // a shared cache does not know that the header is a credential
        var caller = ProvesSecret(row, context) ? HttpCaller.Operator : Authenticate(context);
        context.Features.Set(caller);
        var refusal = CheckOrigin(row, caller, context) ?? Authorize(row, caller, context) ?? CheckHost(row, caller, context);
        var log = AccessGate.IsAudited(new ClientRequest(row), isRefused: refusal is not null) ? audit() : null;
        // Credentials that were put into the query by mistake must not reach the log.
        var line = log is null ? null : new HttpAudit(log, context, row.Name, omitsQuery: row.Route == LoginApi.Path);
        if (refusal is not null)
        {
            line?.Write(caller.Kind == CallerKind.User ? caller.Name : "", IAudit.Refused + refusal.Error);
            return Reply.ErrorAsync(context, 403, refusal);
        }
        var handler = line is null ? route.Handler : _ => line.RunAsync(caller, route.Handler);
        return hasToken && caller.Kind is CallerKind.User or CallerKind.Operator && row.Has(OperationTraits.ServesData)
            ? AbortIfRevokedAsync(context, TokenOf(context), handler)
            : handler(context);
    }

    /// <summary>Checks the proof of an administrative request. Without a valid one, it receives a challenge (secret.md §5).</summary>
    private bool ProvesSecret(Operation row, HttpContext context)
    {
        var request = context.Request;
        if (
            Challenges is null
            || row.Permission != Permission.Manage
            || row.Has(OperationTraits.ServesData)
            || !HttpMethods.IsPost(request.Method)
        )
            return false;
        string proof = request.Headers[SecretChallenges.ProofHeader].ToString();
        if (Challenges.TryRedeem(proof, row.Route + request.QueryString.Value, out bool needsPrevious))
        {
            if (needsPrevious)
                PreviousSecretUse()?.Record(context.Connection.RemoteIpAddress);
            return true;
        }
        context.Response.Headers[SecretChallenges.ChallengeHeader] = Challenges.Issue();
        return false;
    }

    private HttpCaller Authenticate(HttpContext context)
    {
        bool hasKey = context.Request.Headers[OperatorKey.Header].ToString() is { Length: > 0 } shown && key.Matches(shown);
        if (IsAuthorized(context))
        {
            string name =
                context.User.Identity?.Name is { Length: > 0 } known ? known
                : hasKey ? IAudit.Operator
                : "";
            return new HttpCaller(CallerKind.Application, name, User.Unrestricted);
        }
        return hasKey ? HttpCaller.Operator : Tokens.Verify(TokenOf(context)) ?? (anyone ? HttpCaller.Open : HttpCaller.None);
    }

    /// <summary>Ends an event stream or a wait for a lock when its token expires or is revoked.</summary>
    private async Task AbortIfRevokedAsync(HttpContext context, string token, RequestDelegate handler)
    {
        var answer = handler(context);
        while (!answer.IsCompleted)
        {
            await answer.WaitAsync(s_recheckInterval, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (answer.IsCompleted || Tokens.Verify(token) is not null)
                continue;
            context.Abort();
            break;
        }
        await answer.ConfigureAwait(false);
    }

    private ApiError? Authorize(Operation row, HttpCaller caller, HttpContext context)
    {
        if (caller.Kind == CallerKind.User)
            return AccessGate.AuthorizeRoute(caller.User, row) is { } no ? new(no.Reason, 0) : null;
        bool isClosedBySecret = Challenges is not null && caller.Kind == CallerKind.None && row.Has(OperationTraits.PublicData);
        return !isClosedBySecret && AccessGate.Authorize(caller.User, new ClientRequest(row)) is null ? null
            : TokenOf(context).Length == 0 ? OperatorRequiredError(context)
            : new ApiError("the sign-in has expired, was revoked, or belongs to another member: sign in again", 0);
    }

    /// <summary>A rebound page has no credential, so its host name matters only if it needs none. Signing in presents one.</summary>
    private ApiError? CheckOrigin(Operation row, HttpCaller caller, HttpContext context)
    {
        bool servesData = row.Has(OperationTraits.ServesData);
        if (!servesData && !row.Writes)
            return null;
        bool needsNoCredential =
            row.Route != LoginApi.Path
            && (caller.Kind == CallerKind.Open || (caller.Kind == CallerKind.None && row.Permission == Permission.None));
        return SiteRules.IsFromAnotherSite(context.Request) || (needsNoCredential && Sites.MayBeRebound(context.Request))
            ? new ApiError($"a cross-site request may not {(servesData ? "read or change" : "change")} anything here", 0)
            : null;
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
            return new ApiError($"changes need the operator's key, but the member cannot store the key in {reason}", 0);
        }
        string error =
            shown.Length > 0 ? $"the operator's key is wrong: this member's key is in {KeyLocationFor(context)} on its machine"
            : HttpMethods.IsGet(context.Request.Method)
                ? $"reading data needs the operator's key: send the content of {KeyLocationFor(context)} in the header {OperatorKey.Header}"
            : $"changes need the operator's key: run the command on the member's machine with read access to {KeyLocationFor(context)}, "
                + $"or send the contents of that file in the header {OperatorKey.Header}";
        return new ApiError(error, 0, KeyFile: KeyFileFor(context));
    }

    /// <summary>Gets the path of the key for a caller on this machine. Other callers, also through a proxy, get null.</summary>
    private string? KeyFileFor(HttpContext context) => IsLocal(context) ? key.File : null;

    /// <summary>Checks whether the request comes from this machine, and no proxy has marked it as forwarded.</summary>
    public static bool IsLocal(HttpContext context)
    {
        var connection = context.Connection;
        var headers = context.Request.Headers;
        bool isLocal =
            connection.RemoteIpAddress is not { } caller || IPAddress.IsLoopback(caller) || caller.Equals(connection.LocalIpAddress);
        return isLocal && !IsForwarded(headers);
    }

    public static bool IsForwarded(IHeaderDictionary headers) => s_proxyHeaders.Any(headers.ContainsKey);

    private string KeyLocationFor(HttpContext context) => KeyFileFor(context) ?? $"{Path.GetFileName(key.File)} in the data directory";

    /// <summary>
    /// A browser does not mark the reads of a page whose own name was made to resolve to this port. If no key is required, stored data are
    /// therefore served only under a host name that an outsider cannot own.
    /// </summary>
    private ApiError? CheckHost(Operation row, HttpCaller caller, HttpContext context)
    {
        if (caller.Kind != CallerKind.Open || !row.Has(OperationTraits.ServesData))
            return null;
        string host = context.Request.Host.Host;
        if (Sites.IsLocalHost(host))
            return null;
        key.TryOpen(); // this creates the key that the error names
        return new ApiError(
            $"{host} is not a known host name of this member: use the member's address, or send the content of "
                + $"{KeyLocationFor(context)} as the header {OperatorKey.Header}",
            0,
            KeyFile: KeyFileFor(context)
        );
    }

    private static string TokenOf(HttpContext context) => context.Request.Headers[SignInTokens.Header].ToString();

    /// <summary>Returns whether the endpoint requires authorization, which the request must then have passed.</summary>
    private static bool IsAuthorized(HttpContext context) =>
        context.GetEndpoint()?.Metadata is { } metadata
        && metadata.GetMetadata<IAuthorizeData>() is not null
        && metadata.GetMetadata<IAllowAnonymous>() is null;
}
