using System.Security.Cryptography;

namespace Quorate.TestKit;

/// <summary>Hashes passwords for a users file with few rounds. With the rounds of <c>user add</c>, each login takes about 0.2 s.</summary>
public static class QuickSecret
{
    private const int Rounds = 100;

    /// <summary>Returns the secret of a password, with a new salt.</summary>
    public static string Of(string password)
    {
        byte[] salt = RandomNumberGenerator.GetBytes(16);
        byte[] hash = Rfc2898DeriveBytes.Pbkdf2(password, salt, Rounds, HashAlgorithmName.SHA256, 32);
        return $"pbkdf2-sha256:{Rounds}:{Convert.ToBase64String(salt)}:{Convert.ToBase64String(hash)}";
    }
}
