using System.Globalization;
using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>Keeps receiving from a ZooKeeper client that does not read while it is blocked in a send (sessions.md §7.2).</summary>
internal abstract class ReadAheadConnection(ClientResources shares, Connection connection, ISessions sessions)
    : PacedConnection(shares, connection, sessions)
{
    /// <summary>How long a client must have read nothing before the member assumes that it is blocked in a send.</summary>
    private const long ReadAheadMicros = 20_000;

    private ReadAheadQueue? _readAhead;

    private protected sealed override int ReadAheadBytes => _readAhead?.Bytes ?? 0;

    /// <summary>Gets whether the socket is read although no request can be handled.</summary>
    private bool IsReadingAhead => _hold != Hold.None && _connection.Reading;

    internal sealed override long ReadAheadWake =>
        !WaitsForClient ? Instant.Never
        : _left == 0 ? _shares.Now // a send that completes at once does not wake the event loop
        : IsReadingAhead ? Instant.Never
        : ReadAt + ReadAheadMicros > _shares.Now ? ReadAt + ReadAheadMicros
        : ReadAt + StallTimeoutMicros / 2;

    private bool WaitsForClient => (_hold & (Hold.Output | Hold.Answer)) != 0 && _stage == Stage.Open && Unsent > 0 && !_sessions.IsSilent;

    /// <summary>
    /// Keeps receiving from a client that does not read, because it may read only after its send has completed. When the memory for that
    /// is used up, a client that still reads nothing is disconnected before it gives up, so that the log names the cause.
    /// </summary>
    private protected sealed override void UpdateReadAhead()
    {
        if (_hold == Hold.None || _stage != Stage.Open)
            return;
        long stalled = _shares.Now - ReadAt;
        bool isNeeded = WaitsForClient && (stalled >= ReadAheadMicros || ReadAheadBytes > 0);
        bool reads = isNeeded && _shares.Memory.MayReadAhead(_input);
        if (reads != _connection.Reading)
            _connection.Reading = reads;
        if (isNeeded && !reads && stalled >= StallTimeoutMicros / 2)
            Disconnect(
                Severity.Warning,
                ClosingReasons.PipelineFull,
                string.Create(CultureInfo.InvariantCulture, $" ({_input:N0} bytes are waiting)")
            );
    }

    /// <summary>Counts requests that were set aside as progress. The client's pings wait behind them.</summary>
    private void OnReadAhead()
    {
        ReadAt = _shares.Now;
        KeepAlive();
    }

    /// <summary>
    /// Counts new input as a sign of life while output is pending. The operating system buffers megabytes, so a slow reader can appear to
    /// read nothing for its whole timeout (sessions.md §7.2). Call it before <see cref="PacedConnection.HoldInput"/>.
    /// </summary>
    private protected void TrackInput(int bytes)
    {
        if (bytes <= _unhandled || _unread == 0 || _stage != Stage.Open)
            return;
        _receivedAt = _shares.Now;
        if (IsReadingAhead)
            KeepAlive();
    }

    /// <summary>Handles the first request, and returns its size, or 0 if it is incomplete or must wait.</summary>
    private protected abstract int TakeRequest(ReadOnlySpan<byte> bytes);

    /// <summary>Handles the requests that were set aside. Returns true if none is left.</summary>
    private protected bool TakeReadAhead()
    {
        while (_readAhead is { Bytes: > 0 } waiting && _stage == Stage.Open && TakeRequest(waiting.Head) is > 0 and var taken)
            waiting.Consume(taken);
        return ReadAheadBytes == 0;
    }

    /// <summary>Sets requests aside while the client is not reading, and returns their size.</summary>
    private protected int ReadAhead(ReadOnlySpan<byte> unhandled)
    {
        if (unhandled.Length < ReadAheadQueue.MinBytes || _stage != Stage.Open || !IsReadingAhead)
            return 0;
        int taken = (_readAhead ??= new()).Add(unhandled);
        if (taken > 0)
            OnReadAhead();
        return taken;
    }

    private protected void DropReadAhead() => _readAhead = null;
}
