using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Hosting;
using Quorate.Http.Data;
using Quorate.Http.Responses;
using Quorate.Runtime.Frontends;
using Quorate.Typed;

namespace Quorate.Http.SignIn;

/// <summary>
/// The route that describes the caller, signs in and signs out (docs/reference/http.md). It needs neither a quorum nor disk space.
/// </summary>
/// <param name="users">Returns the users, or null if there are none or the member has not read them yet.</param>
internal sealed class LoginApi(HttpAccess access, QuorateOptions options, Func<UsersFile?> users)
{
    public const string Path = "/api/login";

    /// <summary>Leaves most of the verifier's queue to the client port, which a flood of sign-ins must not lock out.</summary>
    public const int MaxWaiting = PasswordVerifier.MaxWaiting / 8;

    private const string BodyFormat = "the body must be a JSON object with the strings user and password, or with the string key";

    private readonly DataRequestRunner _passwordChecks = new(MaxWaiting);

    public HttpRoute Route => new(Path, context => Reply.HandleAsync(context, 503, () => HandleAsync(context)));

    private Task HandleAsync(HttpContext context)
    {
        context.Response.Headers.CacheControl = "no-store";
        return HttpMethods.IsPost(context.Request.Method) ? SignInAsync(context)
            : HttpMethods.IsDelete(context.Request.Method) ? SignOutAsync(context)
            : DescribeAsync(context);
    }

    private Task DescribeAsync(HttpContext context)
    {
        var caller = SiteRules.IsFromAnotherSite(context.Request) ? HttpCaller.None : HttpCaller.Of(context);
        string? noPasswords = RefusePasswords(context);
        string? notice = options.Users.Length > 0 ? noPasswords : null;
        if (caller.Kind == CallerKind.Open && !access.Sites.IsOwnSite(context.Request))
        {
            caller = HttpCaller.None;
            notice = "this member requires a sign-in under this host name, but not under its IP address";
        }
        bool hasKey = caller.Kind != CallerKind.None || access.Key.TryOpen() is not null; // this creates the key that the form asks for
        if (!hasKey)
            notice ??= "the operator's key cannot be stored in the member's data directory";
        string? user = caller.Kind == CallerKind.User ? caller.User.Name : JsonLine.IfAny(caller.Name);
        string[] methods = [.. new[] { noPasswords is null ? "password" : null, hasKey ? "key" : null }.OfType<string>()];
        return Reply.JsonAsync(
            context,
            new IdentityJson(user, caller.Kind.ToString().ToLowerInvariant(), caller.MayAdminister, methods, notice)
        );
    }

    private async Task SignInAsync(HttpContext context)
    {
        // A form cannot send this type, and a script of another site cannot send it without a preflight request.
        if (!context.Request.HasJsonContentType())
            throw new BadHttpRequestException("the Content-Type must be application/json", StatusCodes.Status415UnsupportedMediaType);
        byte[] body = await RequestBody.ReadAsync(context, ClientAccess.MaxLoginBytes).ConfigureAwait(false);
        await (
            Parse(body) switch
            {
                (null, null, { } key) => access.Key.Matches(key)
                    ? AcceptAsync(context, HttpCaller.Operator)
                    : RefuseAsync(context, "that is not the operator's key of this member"),
                ({ } name, { } password, null) => RefusePasswords(context) is { } reason
                    ? RefuseAsync(context, reason)
                    : _passwordChecks.RunAsync(context, _ => CheckPasswordAsync(context, name, password)),
                _ => throw new FormatException(BodyFormat),
            }
        ).ConfigureAwait(false);
    }

    private async Task CheckPasswordAsync(HttpContext context, string name, string password)
    {
        var file = users() ?? throw new QuorateUnavailableException(HttpAccess.Starting);
        var user = file.FindForSignIn(name);
        var result = await file.VerifyAsync(name, user, password, context.RequestAborted).ConfigureAwait(false);
        if (result == LoginResult.Busy)
            throw new QuorateUnavailableException("too many logins are waiting; try again");
        // A name that is not a user's is not recorded, because it may be a password that was typed into the wrong field.
        await (
            result == LoginResult.Accepted
                ? AcceptAsync(context, HttpCaller.For(user!))
                : RefuseAsync(context, ClosingReasons.WrongUser, file.Find(name) is null ? "" : ": " + name)
        ).ConfigureAwait(false);
    }

    private Task SignOutAsync(HttpContext context)
    {
        if (!access.Tokens.Revoke(context.Request.Headers[SignInTokens.Header].ToString()))
        {
            return Reply.ErrorAsync(
                context,
                500,
                "the token is revoked only until this member restarts, because its data directory cannot be written"
            );
        }
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.CompletedTask;
    }

    /// <summary>Returns why this request may not carry a password, or null if it may.</summary>
    private string? RefusePasswords(HttpContext context) =>
        options.Users.Length == 0 ? "this member has no users: sign in with the operator's key"
        : !AuthenticationSettings.AllowsHttpUsers(options) ? "users can sign in only if the member has the setting httpChanges=users"
        : AuthenticationSettings.RequiresTls(options) && !IsConfidential(context)
            ? "this member accepts passwords from other machines only over TLS: use an https:// address"
        : null;

    /// <summary>Trusts the proxy's header, because a caller that forges it exposes only its own password.</summary>
    private static bool IsConfidential(HttpContext context) =>
        context.Request.Headers["X-Forwarded-Proto"].ToString() is { Length: > 0 } scheme
            ? scheme.StartsWith("https", StringComparison.OrdinalIgnoreCase)
            : context.Request.IsHttps || HttpAccess.IsLocal(context);

    private Task AcceptAsync(HttpContext context, HttpCaller caller)
    {
        var (token, expires) = access.Tokens.Issue(caller.User);
        HttpAudit.Describe(context, caller.Name, IAudit.Done);
        return Reply.JsonAsync(context, new SignInJson(token, JsonLine.TimeOf(expires)));
    }

    private static Task RefuseAsync(HttpContext context, string reason, string auditDetail = "")
    {
        HttpAudit.Describe(context, "", IAudit.Refused + reason + auditDetail);
        return Reply.ErrorAsync(context, 403, reason);
    }

    private static (string? User, string? Password, string? Key) Parse(byte[] body)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            string? Text(string name) => document.RootElement.TryGetProperty(name, out var value) ? value.GetString() : null;
            return (Text("user"), Text("password"), Text("key"));
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw new FormatException(BodyFormat); // the parser's message may quote the password
        }
    }
}
