namespace Quorate.Kernel;

/// <summary>
/// The time limit of a handshake, which doubles whenever one has connected but timed out. A process that is short of processor time would
/// otherwise repeat forever what it cannot finish. A success does not lower the limit, because the next handshake will be as slow.
/// </summary>
internal sealed class GrowingTimeout(long firstMicros)
{
    public const long MaxMicros = 32_000_000;

    /// <summary>The time after the last timeout at which the first limit applies again.</summary>
    public const long ResetMicros = 120_000_000;

    private long _micros;
    private long _resetAt = long.MinValue;

    /// <summary>Gets the microseconds that a handshake may take if it begins now.</summary>
    public long At(long now) => now < _resetAt ? _micros : firstMicros;

    /// <summary>Records a timeout. Several handshakes that had the same limit double it only once.</summary>
    public void OnExpired(long allowedMicros, long now)
    {
        _micros = Math.Max(At(now), Math.Min(2 * allowedMicros, MaxMicros));
        _resetAt = now + ResetMicros;
    }
}
