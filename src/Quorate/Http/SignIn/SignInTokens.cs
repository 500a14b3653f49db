using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Quorate.Typed;

namespace Quorate.Http.SignIn;

/// <summary>
/// Issues and verifies sign-in tokens (access.md §4.1). A token has the form NAME.EXPIRY.SIGNATURE, where the operator has the empty name.
/// It is signed with the operator's key, and the signature covers the user's password hash, so a change to either revokes the token.
/// </summary>
/// <param name="findUser">Returns the current user of a name, or null if that user may not sign in.</param>
internal sealed class SignInTokens(OperatorKey key, Func<string, User?> findUser, TimeProvider time)
{
    public const string Header = "Quorate-Token";

    private readonly SignOuts _signOuts = new(Path.GetDirectoryName(key.File)!);

    /// <summary>Signs tokens while the operator's key cannot be stored, as on a full disk.</summary>
    private readonly byte[] _temporaryKey = RandomNumberGenerator.GetBytes(32);
    private readonly Lock _lock = new();
    private long _lastExpiry;

    public static TimeSpan Lifetime { get; } = TimeSpan.FromHours(12);

    /// <summary>Issues a token for a user, or for the operator if the user is <see cref="User.Unrestricted"/>.</summary>
    public (string Token, DateTimeOffset Expires) Issue(User user)
    {
        long expiry = (time.GetUtcNow() + Lifetime).UtcTicks;
        // The expiry also identifies the token when it is signed out.
        lock (_lock)
            _lastExpiry = expiry = Math.Max(expiry, _lastExpiry + 1);
        return (Sign(user, expiry), new DateTimeOffset(expiry, TimeSpan.Zero));
    }

    /// <summary>Returns the owner of a token with its current permissions, or null if the token is not valid.</summary>
    public HttpCaller? Verify(string token) =>
        Read(token) is not var (user, _) ? null
        : ReferenceEquals(user, User.Unrestricted) ? HttpCaller.Operator
        : HttpCaller.For(user);

    /// <summary>Revokes a token, unless it is already invalid.</summary>
    /// <returns><see langword="false"/> if the revocation could not be stored, and may last only until the member restarts.</returns>
    public bool Revoke(string token) =>
        Read(token) is not var (user, expiry) || _signOuts.Add(user.Name, expiry, time.GetUtcNow().UtcTicks);

    private (User User, long Expiry)? Read(string token)
    {
        if (
            token.Split('.', 3) is not [var encoded, var ticks, _]
            || !long.TryParse(ticks, NumberStyles.None, CultureInfo.InvariantCulture, out long expiry)
        )
            return null;
        byte[] name = new byte[encoded.Length];
        if (Base64Url.DecodeFromChars(encoded, name, out _, out int length) != System.Buffers.OperationStatus.Done)
            return null;
        var user = length == 0 ? User.Unrestricted : findUser(Encoding.UTF8.GetString(name, 0, length));
        // An unknown name costs a signature too, so that the time of a refusal does not reveal which names exist.
        string expected = Sign(user ?? User.Unknown, expiry);
        bool isSigned = CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(token), Encoding.UTF8.GetBytes(expected));
        return isSigned && user is not null && expiry > time.GetUtcNow().UtcTicks && !_signOuts.Contains(user.Name, expiry)
            ? (user, expiry)
            : null;
    }

    private string Sign(User user, long expiry)
    {
        string claim = Base64Url.EncodeToString(Encoding.UTF8.GetBytes(user.Name)) + "." + expiry.ToString(CultureInfo.InvariantCulture);
        byte[] secret = key.TryOpen() is { } stored ? Encoding.ASCII.GetBytes(stored) : _temporaryKey;
        return claim + "." + Base64Url.EncodeToString(HMACSHA256.HashData(secret, Encoding.UTF8.GetBytes(claim + "." + user.Secret)));
    }
}
