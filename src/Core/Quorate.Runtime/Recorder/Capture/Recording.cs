using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Quorate.Transport.Sockets;
using Quorate.Wire.Platform;

namespace Quorate.Runtime.Recorder.Capture;

/// <summary>The settings of the flight recorder.</summary>
internal sealed class RecordingOptions
{
    public required string Directory { get; init; }
    public required string KeyFile { get; init; }

    /// <summary>Gets the size limit of all segments together.</summary>
    public required long Bytes { get; init; }

    public required string Version { get; init; }

    /// <summary>Gets the callback that logs a message at a level. It may be called on any thread.</summary>
    public required Action<Severity, string> Log { get; init; }
}

/// <summary>
/// The flight recorder (docs/internals/decisions/0011). It records all input from the I/O interfaces in a ring of segments, each of which
/// starts with an image of the member. The event loop only copies into a buffer, and a background thread encrypts and writes it. If that
/// thread falls behind, the segment ends and recording pauses until it has caught up.
/// </summary>
internal sealed class Recording : NetworkTap, IDisposable
{
    public const string Unsupported =
        "a Native AOT build has no flight recorder; remove the setting, or use a build that runs on .NET, "
        + "such as the archive or image without \"-native\"";

    /// <summary>Bytes that a buffer holds before it is handed to the thread.</summary>
    private const int PieceBytes = 256 * 1024;

    /// <summary>
    /// The delay before a partly filled buffer is flushed. A killed process loses this much, plus up to 10 ms in the writer.
    /// </summary>
    private const long FlushMicros = 40_000;

    /// <summary>The bytes that may wait for the writer thread, not counting the state image.</summary>
    private const long WaitingBytes = 64L * 1024 * 1024;

    /// <summary>The delay before a failed state image is retried.</summary>
    private const long RetryMicros = 60_000_000;

    private const int Segments = 4;
    private readonly RecordingOptions _options;
    private readonly RecordRing _ring;
    private readonly List<Func<Connection, IConnectionOwner?>> _listeners = [];
    private readonly Dictionary<Connection, PasswordMask> _connections = new(ReferenceEqualityComparer.Instance);
    private readonly List<(long Number, Connection Connection)> _open = [];
    private readonly ByteWriter _discarded = new();
    private readonly ImageExternals _externals;
    private readonly ImageWriter _image;
    private RecordingDisk? _disk;
    private Member? _root;
    private Func<IConnectionOwner, bool> _isClient = static _ => false;
    private ByteWriter _events = new();
    private OutputChecksum _checksum;
    private long _now;
    private long _handedAt;
    private long _segmentBytes;
    private long _openingBytes;
    private long _retryAt;
    private long _openedAt;
    private int _sends; // counts the sends of this turn, to identify a partial one
    private bool _on;
    private bool _continues;
    private bool _ended;

    public Recording(RecordingOptions options)
    {
        _options = options;
        _ring = new RecordRing(options.Directory, RecordKeys.OpenOrCreate(options.KeyFile), options.Bytes, options.Version, options.Log);
        RecordKeys.WriteLocation(options.Directory, options.KeyFile);
        _externals = new ImageExternals();
        _image = new ImageWriter(_externals, static c => SocketNetwork.TryState(c, out _));
    }

    /// <summary>Gets whether the runtime can generate the code for state images. Native AOT removes what this check guards.</summary>
    public static bool IsSupported => RuntimeFeature.IsDynamicCodeSupported;

    public long Written => _ring.Written;

    /// <summary>Segments that ended early because the thread did not keep up.</summary>
    public long Gaps { get; private set; }

    /// <summary>Gets the microseconds for which the last state image blocked the event loop.</summary>
    public long OpeningMicros { get; private set; }

    /// <summary>Wraps the disk so that its results are recorded.</summary>
    public IDisk Record(IDisk disk) => Name("disk", _disk = new RecordingDisk(disk, this));

    /// <summary>Wraps the source of randomness so that its results are recorded.</summary>
    public IRandomSource Record(IRandomSource source) => Name("seed", new RecordingSeed(source, this));

    /// <summary>Starts recording the network.</summary>
    public void Record(SocketNetwork network) => Name("network", network).Tap = this;

    /// <summary>Registers an I/O object that the member holds, so that images refer to it by name.</summary>
    public T Name<T>(string name, T outside)
        where T : class
    {
        _externals.Add(name, outside);
        return outside;
    }

    /// <summary>Sets the member to capture, and the additional types that count as its state.</summary>
    public void Of(Member root, Func<IConnectionOwner, bool> isClient, params Type[] pollable)
    {
        _root = root;
        _isClient = isClient;
        foreach (var type in pollable)
            _externals.AddDeterministic(type);
    }

    /// <summary>Prepares the image writer before the event loop starts, so that the first image costs no more than later ones.</summary>
    public void Prepare()
    {
        try
        {
            _image.Prepare();
            _image.Begin(new ByteWriter(), static piece =>
            {
                piece.Clear();
                return piece;
            });
            WriteOpening();
            _image.End();
        }
        catch (ImageException no)
        {
            throw new RecordException("cannot capture the member's state for the flight record: " + no.Message, no);
        }
    }

    public void Turn(Instant now)
    {
        _now = now.Micros;
        _sends = 0;
        if (_disk is not null)
            _disk.Misses = 0;
        if (Begin(RecordEvent.Turn) is not { } e)
            return;
        e.Int64(now.Micros);
        e.Int64(now.WallMillis);
    }

    public void Poll() => Begin(RecordEvent.Pump);

    public void Ask(RecordAsk ask, ReadOnlySpan<long> numbers = default, string text = "")
    {
        if (Begin(RecordEvent.Ask) is not { } e)
            return;
        e.Byte((byte)ask);
        e.Text(text);
        e.Var(numbers.Length);
        foreach (long number in numbers)
            e.Int64(number);
    }

    /// <summary>Records a result of authentication, such as a digest. The replay needs it, because the password itself is masked.</summary>
    public string Digest(string digest)
    {
        Begin(RecordEvent.Digest)?.Text(digest);
        return digest;
    }

    public long Metric(long figure)
    {
        Begin(RecordEvent.Figure)?.Int64(figure);
        return figure;
    }

    /// <summary>Records why the member stopped, and writes all pending events.</summary>
    public void End(string reason)
    {
        if (_ended)
            return;
        _ended = true;
        Begin(RecordEvent.End)?.Text(reason);
        if (_on)
            FlushEvents();
        _on = false;
        _ring.Dispose();
    }

    public void Dispose() => End("closed");

    public override void Listening(Func<Connection, IConnectionOwner?> accept) => _listeners.Add(accept);

    public override void Accepted(Connection connection, Func<Connection, IConnectionOwner?> accept)
    {
        Remember(connection);
        if (Begin(RecordEvent.Accepted) is not { } e)
            return;
        e.Var(connection.Number);
        e.Text(connection.RemoteAddress);
        e.Var(_listeners.IndexOf(accept));
        e.Var((int)connection.Credential);
    }

    public override void Dialed(Connection connection)
    {
        Remember(connection);
        if (Begin(RecordEvent.Dialled) is not { } e)
            return;
        e.Var(connection.Number);
        e.Text(connection.RemoteAddress);
    }

    public override void Connected(Connection connection) => Begin(RecordEvent.Connected)?.Var(connection.Number);

    public override void Read(Connection connection, ReadOnlySpan<byte> fresh)
    {
        if (!_on)
        {
            Follow(connection, fresh, _discarded);
            return;
        }
        var e = Begin(RecordEvent.Read)!;
        e.Var(connection.Number);
        e.Var(fresh.Length);
        Follow(connection, fresh, e);
    }

    public override void Again(Connection connection) => Begin(RecordEvent.Again)?.Var(connection.Number);

    public override void Closed(Connection connection, CloseReason reason)
    {
        _connections.Remove(connection);
        if (Begin(RecordEvent.Closed) is not { } e)
            return;
        e.Var(connection.Number);
        e.Var((long)reason.Kind);
        e.Text(reason.Text);
    }

    public override void Dropped(Connection connection)
    {
        _connections.Remove(connection);
        Begin(RecordEvent.Dropped)?.Var(connection.Number);
    }

    public override void Output(Connection connection, ReadOnlySpan<byte> fresh)
    {
        _sends++;
        if (_on)
            _checksum.Add(connection.Number, fresh);
    }

    public override void Left(Connection connection, int length, int unsent) => Sent(RecordEvent.Left, connection, length, unsent);

    public override void Took(Connection connection, int length, int unsent) => Sent(RecordEvent.Took, connection, length, unsent);

    /// <summary>Records the output checksum at the end of a turn, flushes the buffer, and starts a new segment when one is due.</summary>
    public override void Flushed()
    {
        if (_on)
        {
            _checksum.Write(Begin(RecordEvent.TurnEnd)!.Take(OutputChecksum.Bytes));
            if (_events.Length >= PieceBytes || _now - _handedAt >= FlushMicros)
                FlushEvents();
            if (_ring.Waiting > WaitingBytes + _openingBytes)
                Gap(
                    $"the disk of {_options.Directory} is too slow: {_ring.Waiting >> 20} "
                        + "MiB of the flight record are pending. This segment ends here, and recording pauses until the pending data is written"
                );
        }
        if (_ring.Failed)
            _on = false;
        if (_root is null || _ring.Failed || _now < _retryAt || !_disk!.IsQuiet)
            return;
        if (_on ? _segmentBytes < Math.Max(_options.Bytes / Segments, 2 * _openingBytes) : _ring.Waiting > PieceBytes)
            return;
        Open();
    }

    /// <summary>Begins an event, whose fields the caller appends. Returns null while recording is paused.</summary>
    internal ByteWriter? Begin(RecordEvent kind)
    {
        if (!_on)
            return null;
        _events.Byte((byte)kind);
        return _events;
    }

    internal void Completed(RecordingDisk.RecordedWork work, int misses)
    {
        if (Begin(RecordEvent.Completed) is not { } e)
            return;
        e.Var(misses);
        e.Var(work.Number);
        e.Bool(work.Failure is not null);
        if (work.Failure is { } failure)
        {
            e.Byte((byte)failure.Failure);
            e.Text(failure.Message);
        }
        e.VarSized(work.Log.Written);
    }

    private void Sent(RecordEvent kind, Connection connection, int length, int unsent)
    {
        if (Begin(kind) is not { } e)
            return;
        e.Var(_sends);
        e.Var(connection.Number);
        e.Var(length);
        e.Var(unsent);
    }

    private void Remember(Connection connection)
    {
        _open.Add((connection.Number, connection));
        if (_open.Count > 256 && (_open.Count & (_open.Count - 1)) == 0)
            ForgetClosed();
    }

    private void ForgetClosed()
    {
        foreach (var (_, connection) in _open)
            if (!SocketNetwork.TryState(connection, out _))
                _connections.Remove(connection);
        _open.RemoveAll(static o => !SocketNetwork.TryState(o.Connection, out _));
    }

    /// <summary>Copies a connection's input, and masks a client's passwords. The mask must see every byte, even during a pause.</summary>
    private void Follow(Connection connection, ReadOnlySpan<byte> fresh, ByteWriter into)
    {
        if (into == _discarded)
            into.Clear();
        bool client = connection.Owner is { } owner && _isClient(owner);
        if (!client && into == _discarded)
            return;
        var copy = into.Take(fresh.Length);
        fresh.CopyTo(copy);
        if (client)
            CollectionsMarshal.GetValueRefOrAddDefault(_connections, connection, out _).Apply(copy);
    }

    private void FlushEvents()
    {
        _handedAt = _now;
        if (_events.Length == 0)
            return;
        _segmentBytes += _events.Length;
        _ring.Give(_events, RecordPiece.Events);
        _events = _ring.Take();
    }

    private void Gap(string reason)
    {
        FlushEvents();
        _on = _continues = false;
        Gaps++;
        _options.Log(Severity.Warning, reason);
    }

    /// <summary>Ends the segment, and starts the next one with an image of the member and its I/O state.</summary>
    private void Open()
    {
        long began = BootClock.Micros();
        if (_on)
        {
            Begin(RecordEvent.SegmentEnd);
            FlushEvents();
        }
        _root!.TrimCaches();
        _disk!.Opening++;
        ForgetClosed();
        _ring.Begin(_continues && _on);
        _openingBytes = 0;
        var first = _ring.Take();
        try
        {
            _image.Begin(first, piece =>
            {
                _openingBytes += piece.Length;
                if (_openingBytes > _options.Bytes / 2)
                    throw new ImageException(
                        $"the member's state exceeds half of the record size ({_options.Bytes} bytes): raise --record-size"
                    );
                _ring.Give(piece, RecordPiece.Opening);
                return _ring.Take();
            });
            WriteOpening();
            var last = _image.End();
            _openingBytes += last.Length;
            _ring.Give(last, RecordPiece.Opening);
        }
        catch (ImageException no)
        {
            _on = _continues = false;
            _retryAt = _now + RetryMicros;
            _options.Log(
                Severity.Warning,
                $"cannot capture the member's state for the flight record: {no.Message}. Retrying in {RetryMicros / 1_000_000} s"
            );
            return;
        }
        _checksum = default;
        _segmentBytes = _openingBytes;
        _handedAt = _now;
        _on = true;
        _continues = true;
        OpeningMicros = BootClock.Micros() - began;
        if (_openedAt == 0)
            _options.Log(
                Severity.Info,
                $"recording to {_options.Directory}: the state image has {_openingBytes >> 10} KiB and took {OpeningMicros} us"
            );
        _openedAt = _now;
    }

    private void WriteOpening()
    {
        _image.Ref(_root);
        var w = _image.Out;
        w.Var(_listeners.Count);
        foreach (var accept in _listeners)
            _image.Ref(accept);
        _image.Out.Var(_disk!.Outstanding.Count);
        foreach (var work in _disk.Outstanding)
        {
            _image.Out.Var(work.Number);
            _image.Ref(work.Work);
        }
        _image.Out.Var(_disk.Given);
        _image.Out.Var(_open.Count);
        foreach (var (_, connection) in _open)
        {
            SocketNetwork.TryState(connection, out var state);
            _image.Ref(connection);
            WriteConnection(_image.Out, state);
            _image.Ref(connection.Owner);
        }
    }

    private void WriteConnection(ByteWriter w, in ConnectionState state)
    {
        var connection = state.Connection;
        w.Var((int)connection.Credential);
        w.Bool(connection.Urgent);
        w.Bool(connection.Reading);
        w.Bool(state.Connecting);
        w.Bool(state.Closing);
        w.Var(state.Sent);
        w.Var(state.Tapped);
        w.VarSized(connection.Output.Written);
        w.Var(state.Held.Length);
        var held = w.Take(state.Held.Length);
        state.Held.Span.CopyTo(held);
        if (connection.Owner is not { } owner || !_isClient(owner))
            return;
        var mask = PasswordMask.At(state.Begun);
        mask.Apply(held);
    }
}
