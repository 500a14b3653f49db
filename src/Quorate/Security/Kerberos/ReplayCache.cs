using System.Security.Cryptography;

namespace Quorate.Hosting;

/// <summary>Remembers accepted Kerberos authenticators in memory, for as long as the library could accept them again.</summary>
internal sealed class ReplayCache
{
    private const int MarginSeconds = 30;

    private readonly HashSet<long> _hashes = [];
    private readonly Queue<(long Hash, long Time)> _accepted = new();

    /// <summary>Adds an encrypted authenticator. Returns false if it was used before.</summary>
    /// <param name="now">The Unix time in seconds.</param>
    /// <param name="isWithinSkew">Determines whether a time differs from the present by at most the allowed clock skew.</param>
    public bool TryAdd(ReadOnlySpan<byte> authenticator, long now, Func<long, bool> isWithinSkew)
    {
        long hash = BitConverter.ToInt64(SHA256.HashData(authenticator));
        if (!_hashes.Add(hash))
            return false;
        _accepted.Enqueue((hash, now + MarginSeconds));
        // A client's clock may be ahead, so an authenticator stays valid for up to twice the skew.
        while (_accepted.Peek().Time is var time && time < now && !isWithinSkew((time + now) / 2))
            _hashes.Remove(_accepted.Dequeue().Hash);
        return true;
    }
}
