using System.Security.Cryptography;
using System.Text;
using Quorate.Runtime;
using Quorate.Typed;

namespace Quorate.Hosting;

/// <summary>
/// The login of the built-in user <see cref="UsersFile.Member"/>. Each process draws its own password and announces the hash to the other
/// members, because its HTTP API logs in to them to reach partitions that it does not hold (access.md §4).
/// </summary>
internal sealed class HttpLogin
{
    private const string DelegationPrefix = "(http):on-behalf:";

    public string Password { get; } = Convert.ToHexString(RandomNumberGenerator.GetBytes(32));

    /// <summary>Gets the password with which this member logs in under the name of a user that has signed in over HTTP.</summary>
    public string DelegatedPassword => DelegationPrefix + Password;

    public string Hash => HashOf(Password);

    /// <summary>The member whose peers may log in as well.</summary>
    public Member? Member { get; set; }

    /// <summary>Returns the member's password within a <see cref="DelegatedPassword"/>, or null for any other password.</summary>
    public static string? DelegatorOf(string password) =>
        password.StartsWith(DelegationPrefix, StringComparison.Ordinal) ? password[DelegationPrefix.Length..] : null;

    /// <summary>Verifies a password on the event loop. While some member is not linked, its password may merely be unknown here.</summary>
    public LoginResult Verify(string password)
    {
        string hash = HashOf(password);
        if (hash == Hash)
            return LoginResult.Accepted;
        if (Member is not { Formed: true } member)
            return LoginResult.Busy;
        var instance = member.Options.Instance;
        if (instance?.Access.Knows(hash) == true)
            return LoginResult.Accepted;
        var result = instance is null ? LoginResult.Rejected : LoginResult.Busy; // the card of a standby may still arrive
        foreach (var peer in member.Sessions.Configuration.Members)
        {
            if (peer.Id == member.Options.Self)
                continue;
            if (member.Facts.Of(peer.Id)?.HttpLogin == hash)
                return LoginResult.Accepted;
            if (!member.Facts.IsLinked(peer.Id) || !member.Facts.HasAnnounced(peer.Id))
                result = LoginResult.Busy;
        }
        return result;
    }

    /// <summary>A fast hash is enough, because the password has 256 random bits.</summary>
    private static string HashOf(string password) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(password)));
}
