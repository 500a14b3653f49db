namespace Quorate.Primitives;

/// <summary>
/// Limits the answers of commands that change nothing, such as a failed condition that returns the stored value (sessions.md §4.6).
/// A small request can have an answer of megabytes, so the limits on requests do not bound them. Repeating such a command is always safe.
/// </summary>
internal sealed class LargeAnswers
{
    /// <summary>The size up to which such an answer is kept for its session, like any other.</summary>
    public const int KeptBytes = 128;

    /// <summary>The size up to which the leader does not count such an answer. Every error message is shorter.</summary>
    public const int UncountedBytes = 2 * 1024;

    /// <summary>The leader prepares no more such answers while this many bytes of them are not applied.</summary>
    public const int InFlightBytes = 2 * 1024 * 1024;

    private readonly Queue<(long Sequence, int Bytes)> _inFlight = new();
    private long _bytes;

    /// <summary>Counts an answer that the leader is about to log.</summary>
    /// <returns><see langword="false"/> if the command must be sent again later.</returns>
    public bool TryAdd(long sequence, int bytes)
    {
        if (bytes <= UncountedBytes) return true;
        if (_bytes >= InFlightBytes) return false;
        _inFlight.Enqueue((sequence, bytes));
        _bytes += bytes;
        return true;
    }

    /// <summary>Releases the answers up to a sequence number, which were applied.</summary>
    public void Release(long sequence)
    {
        while (_inFlight.TryPeek(out var first) && first.Sequence <= sequence) _bytes -= _inFlight.Dequeue().Bytes;
    }
}
