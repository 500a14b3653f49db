using Microsoft.AspNetCore.Http;
using Quorate.Runtime.Frontends;
using Quorate.Typed;

namespace Quorate.Http;

/// <summary>How the sender of an HTTP request was authenticated.</summary>
internal enum CallerKind
{
    None,

    /// <summary>The member accepts every caller (httpChanges=anyone).</summary>
    Open,

    /// <summary>The application that embeds the member has authorized the request.</summary>
    Application,

    /// <summary>The caller sent the operator's key, or signed in with it.</summary>
    Operator,

    /// <summary>The caller signed in as a user from the users file.</summary>
    User,
}

/// <summary>The sender of an HTTP request, as <see cref="HttpAccess"/> has authenticated it.</summary>
/// <param name="Name">The name in the audit log, or an empty string.</param>
internal sealed record HttpCaller(CallerKind Kind, string Name, User User)
{
    public static HttpCaller None { get; } = new(CallerKind.None, "", User.Unknown);

    public static HttpCaller Open { get; } = new(CallerKind.Open, "", User.Unrestricted);

    public static HttpCaller Operator { get; } = new(CallerKind.Operator, IAudit.Operator, User.Unrestricted);

    public bool MayAdminister => User.Rights.Allows(Right.Administer, []);

    /// <summary>Creates the caller for a user that has signed in. Its name cannot be mistaken for the holder of the key.</summary>
    public static HttpCaller For(User user) => new(CallerKind.User, user.Name == IAudit.Operator ? "user " + user.Name : user.Name, user);

    public static HttpCaller Of(HttpContext context) => context.Features.Get<HttpCaller>() ?? None;
}
