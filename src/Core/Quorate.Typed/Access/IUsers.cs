namespace Quorate.Typed;

/// <summary>How a user proves its identity. Each user has exactly one way.</summary>
internal enum Proof : byte
{
    /// <summary>No proof. Only <see cref="IUsers.Anyone"/> can be used this way.</summary>
    None,
    Password,
    Certificate,
}

/// <summary>A user with its credentials and permissions. For a certificate user, the name is the certificate's common name.</summary>
/// <param name="Secret">The password's hash, which changes with the password.</param>
internal sealed record User(string Name, Proof Proof, string Secret, UserRights Rights)
{
    public const string MemberName = "(http)";

    /// <summary>Gets the built-in user through which a member carries out HTTP requests and scheduled backups.</summary>
    public static User Member { get; } = new(MemberName, Proof.Password, "", UserRights.All);

    /// <summary>Stands for every client of a member without users, and for an HTTP caller that is accepted as an operator.</summary>
    public static User Unrestricted { get; } = new("", Proof.None, "", UserRights.All);

    /// <summary>Stands for a client that has not proved an identity. It has no permissions.</summary>
    public static User Unknown { get; } = new("", Proof.None, "", UserRights.None);
}

/// <summary>The users of a member. Every member of this interface is used on the member's event loop.</summary>
internal interface IUsers
{
    /// <summary>The user whose permissions apply to clients that do not log in.</summary>
    const string Anyone = "anyone";

    /// <summary>Raised after the users were replaced.</summary>
    event Action? Changed;

    /// <returns>The user, or <see langword="null"/> if there is none of that name.</returns>
    User? Find(string name);

    /// <summary>Verifies a password off the event loop, and calls <see cref="PasswordCheck.Completed"/> in a later turn.</summary>
    void Verify(PasswordCheck check);

    /// <summary>Drops a check whose client has left, unless it has already started.</summary>
    void Cancel(PasswordCheck check);
}

/// <summary>The outcome of a password check.</summary>
internal enum LoginResult : byte
{
    Accepted,

    /// <summary>The user does not exist, has no password, or has another one.</summary>
    Rejected,

    /// <summary>Too many logins are waiting. The password was not verified, and the client should try again.</summary>
    Busy,
}

/// <summary>A password that waits to be verified.</summary>
/// <param name="user">The password user with the name that the client gave, or null if there is none.</param>
internal sealed class PasswordCheck(string name, User? user, string password, Action<LoginResult> completed)
{
    public string Name => name;
    public User? User => user;
    public string Password => password;
    public Action<LoginResult> Completed => completed;
}
