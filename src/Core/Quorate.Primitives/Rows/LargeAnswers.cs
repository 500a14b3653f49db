using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// Limits the answers of commands that change nothing, such as a failed condition that returns the stored value (sessions.md §4.6).
/// A small request can have an answer of megabytes, so the limits on requests do not bound them. Repeating such a command is always safe.
/// It also counts what custom primitives write and answer beyond the size of their requests.
/// </summary>
internal sealed class LargeAnswers
{
    /// <summary>The size up to which such an answer is kept for its session, like any other.</summary>
    public const int KeptBytes = 128;

    /// <summary>The size up to which the leader does not count such an answer. Every error message is shorter.</summary>
    public const int UncountedBytes = 2 * 1024;

    /// <summary>The leader prepares no more such answers while this many bytes of them are not applied.</summary>
    public const int InFlightBytes = 2 * 1024 * 1024;

    private readonly Queue<(long Sequence, long Bytes)> _inFlight = new();
    private long _bytes;
    private bool _hasCounted; // spares the search for large answers where there has never been one

    public long Bytes => _bytes;

    /// <summary>Gets or sets the source of the sum of <see cref="Bytes"/> over the other partitions of this member.</summary>
    public Func<long>? BytesElsewhere { get; set; }

    /// <summary>Determines whether a command must not run yet. A custom primitive is checked first, because it runs only once.</summary>
    public bool MustWait(in PrimitiveRequest command, long session, RowTable rows) =>
        command.Kind == PrimitiveKind.Own
        && _bytes + (BytesElsewhere?.Invoke() ?? 0) + UnconfirmedBytes(rows, session, command.Confirmed) >= InFlightBytes;

    /// <summary>Counts a command that has run. Returns false if it must be sent again later.</summary>
    public bool TryAdd(long sequence, in PrimitiveRequest command, long changedBytes, int answerBytes) =>
        TryAdd(
            sequence,
            changedBytes == 0 ? answerBytes
                : command.Kind == PrimitiveKind.Own ? changedBytes + answerBytes - command.Arguments.Length
                : 0
        );

    /// <summary>Sums the large answers that are kept for a session. All of them must fit into the Welcome when it reconnects.</summary>
    private long UnconfirmedBytes(RowTable rows, long session, long confirmed)
    {
        if (!_hasCounted)
            return 0;
        long bytes = 0;
        foreach (var (_, row) in rows.Answers.From(session, Math.Max(confirmed, 0) + 1))
            if (rows[row].ValueLength > UncountedBytes)
                bytes += rows[row].ValueLength;
        return bytes;
    }

    private bool TryAdd(long sequence, long bytes)
    {
        if (bytes <= UncountedBytes)
            return true;
        if (_bytes >= InFlightBytes)
            return false;
        _inFlight.Enqueue((sequence, bytes));
        _bytes = _bytes + bytes;
        _hasCounted = true;
        return true;
    }

    /// <summary>Releases the answers up to a sequence number, which were applied.</summary>
    public void Release(long sequence)
    {
        while (_inFlight.TryPeek(out var first) && first.Sequence <= sequence)
            _bytes -= _inFlight.Dequeue().Bytes;
    }
}
