using System.ComponentModel;
using System.Globalization;
using System.Reflection;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Recorder.Capture;

namespace Quorate.Runtime.Recorder.Doors;

/// <summary>The settings of a replay.</summary>
internal sealed class ReplayOptions
{
    /// <summary>Gets the I/O objects other than disk, network and seed, under the names that the recording used.</summary>
    public required IReadOnlyList<(string Name, object Outside)> Named { get; init; }

    /// <summary>Gets the additional types that count as the member's state.</summary>
    public required IReadOnlyList<Type> DeterministicTypes { get; init; }

    /// <summary>Gets the callback that receives the time of each turn.</summary>
    public required Action<Instant> Clock { get; init; }

    /// <summary>Gets the receiver of one trace line per event, or <see langword="null"/>.</summary>
    public Action<string>? Trace { get; init; }
}

/// <summary>Describes the result of replaying a flight record.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReplayOutcome
{
    /// <summary>Gets or sets the number of turns that were replayed.</summary>
    public long Turns { get; set; }

    /// <summary>Gets or sets the number of segments in the replayed chain.</summary>
    public int Segments { get; set; }

    /// <summary>Gets or sets the number of bytes that the member sent during the replay.</summary>
    public long Bytes { get; set; }

    /// <summary>Gets or sets the time of the first turn, in milliseconds since the Unix epoch.</summary>
    public long FirstMillis { get; set; }

    /// <summary>Gets or sets the time of the last turn, in milliseconds since the Unix epoch.</summary>
    public long LastMillis { get; set; }

    /// <summary>
    /// Gets or sets the violated invariant or unhandled exception and its position, or <see langword="null"/> if there was none.
    /// </summary>
    public string? Breach { get; set; }

    /// <summary>Gets or sets the first deviation from the recorded behavior, or <see langword="null"/> if there was none.</summary>
    public string? Difference { get; set; }

    /// <summary>Gets or sets a description of damage to the record, or <see langword="null"/> if it is intact.</summary>
    public string? Damage { get; set; }

    /// <summary>Gets or sets the size in bytes of an incompletely written chunk at the end of the record.</summary>
    public long Torn { get; set; }

    /// <summary>Gets or sets why the member stopped, or <see langword="null"/> if the record ends while it is running.</summary>
    public string? Ended { get; set; }

    /// <summary>Gets a value indicating whether the replay found no violation, deviation or damage.</summary>
    public bool IsClean => Breach is null && Difference is null && Damage is null;
}

/// <summary>
/// Replays a flight record offline. It rebuilds the member from the oldest image, feeds it the recorded input turn by turn, and compares
/// what it sends and writes with the record. Invariants are checked after every step, and the replay stops at the first violation or
/// deviation.
/// </summary>
internal sealed class Replay
{
    private readonly RecordReader _record;
    private readonly ReplayOptions _options;
    private readonly ReplayNetwork _network;
    private readonly ReplayDisk _disk;
    private readonly Member _member;
    private readonly ReplayOutcome _outcome = new();
    private Instant _now;
    private bool _ended;
    private bool _flushed;

    /// <summary>Loads the state image. Throws <see cref="RecordException"/> or <see cref="ImageException"/> if it cannot.</summary>
    public Replay(RecordReader record, ReplayOptions options)
    {
        _record = record;
        _options = options;
        _network = new ReplayNetwork(record, Trace);
        _disk = new ReplayDisk(record, Trace);
        var externals = new ImageExternals();
        externals.Add("disk", _disk);
        externals.Add("network", _network);
        externals.Add("secure clients", _network);
        externals.Add("clients with keys", _network);
        externals.Add("secure members", _network);
        externals.Add("seed", new ReplaySeed(record));
        foreach (var (name, outside) in options.Named)
            externals.Add(name, outside);
        foreach (var type in options.DeterministicTypes)
            externals.AddDeterministic(type);
        var image = new ImageReader(record.Opening, externals, _network.Named, path =>
            path is null ? new ReplayHandle() : new ReplayFile(_disk, path)
        );
        _member = ReadOpening(image);
        CheckEveryStep();
    }

    public ReplayOutcome Run()
    {
        try
        {
            while (!_ended && _record.Peek() is var kind && kind != RecordEvent.None)
                Step(kind);
        }
        catch (InvariantException broken)
        {
            _outcome.Breach = DescribePosition() + ": " + broken.Message;
        }
        catch (ReplayDifference other)
        {
            _outcome.Difference = DescribePosition() + ": " + other.Message;
        }
        catch (RecordException bad)
        {
            _outcome.Damage = bad.Message;
        }
        catch (Exception broken) when (broken is not OutOfMemoryException)
        {
            // Any other exception stops the event loop, like a violated invariant (DESIGN §9.6).
            _outcome.Breach = DescribePosition() + ": " + broken;
        }
        _outcome.Segments = _record.Segments;
        _outcome.Torn = _record.Torn;
        _outcome.Bytes = _network.Sent;
        return _outcome;
    }

    private string DescribePosition() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"turn {_outcome.Turns}, "
                + $"{DateTimeOffset.FromUnixTimeMilliseconds(_now.WallMillis):HH:mm:ss.fff} UTC, {_record.File}, chunk at offset {_record.Offset}"
        );

    private Member ReadOpening(ImageReader image)
    {
        var member = (Member)image.Ref()!;
        var listeners = Many(image, () => (Func<Connection, IConnectionOwner?>)image.Ref()!);
        var works = Many(image, () => (Number: image.Var(), Work: (DiskWork)image.Ref()!));
        long given = image.Var();
        var connections = Many(image, () => ReadConnection(image));
        image.End();
        _network.Listeners.AddRange(listeners);
        foreach (var (number, work) in works)
            _disk.Resume(number, work);
        _disk.CountFrom(given);
        foreach (var (connection, owner) in connections)
            connection.Owner = owner;
        return member;
    }

    private static (ReplayConnection, IConnectionOwner?) ReadConnection(ImageReader image)
    {
        var connection = (ReplayConnection)image.Ref()!;
        connection.Credential = (ClientCredential)image.Var();
        connection.Urgent = image.Byte() != 0;
        connection.Reading = image.Byte() != 0;
        connection.Connecting = image.Byte() != 0;
        connection.Closing = image.Byte() != 0;
        int sent = (int)image.Var();
        int tapped = (int)image.Var();
        byte[] output = image.Bytes((int)image.Var());
        byte[] held = image.Bytes((int)image.Var());
        connection.Resume(output, sent, tapped, held);
        return (connection, (IConnectionOwner?)image.Ref());
    }

    private static List<T> Many<T>(ImageReader image, Func<T> one)
    {
        var all = new List<T>();
        for (long count = image.Var(); count > 0; count--)
            all.Add(one());
        return all;
    }

    /// <summary>Enables the invariant checks, which are off in production.</summary>
    private void CheckEveryStep()
    {
        Set(_member.Options, nameof(MemberOptions.CheckInvariants));
        if (_member.Host is { } host)
            host.CheckInvariants = true;
    }

    private static void Set(object o, string property) =>
        o.GetType().GetField($"<{property}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic)!.SetValue(o, true);

    private void Step(RecordEvent kind)
    {
        if (kind == RecordEvent.Left && !_flushed)
        {
            // This event lies between the poll and the end of the turn: the final flush left bytes unsent.
            _flushed = true;
            _network.Flush();
            return;
        }
        _record.Take();
        switch (kind)
        {
            case RecordEvent.Turn:
                Turn();
                break;
            case RecordEvent.Pump:
                Trace("pump");
                _member.Poll(_now);
                break;
            case RecordEvent.TurnEnd:
                EndTurn();
                break;
            case RecordEvent.Accepted:
                Accept();
                break;
            case RecordEvent.Connected:
                On("connected").Connected();
                break;
            case RecordEvent.Read:
                Read();
                break;
            case RecordEvent.Again:
                On("once more").Deliver([]);
                break;
            case RecordEvent.Closed:
                Closed();
                break;
            case RecordEvent.Dropped:
                On("dropped").Abort();
                break;
            case RecordEvent.Took:
                Took();
                break;
            case RecordEvent.Ask:
                Ask();
                break;
            case RecordEvent.SegmentEnd:
                Trace("the next segment");
                _member.TrimCaches(); // as the recorder did before the image
                if (!_record.NextSegment())
                    _ended = true;
                else
                    _network.Checksum = default;
                break;
            case RecordEvent.End:
                _outcome.Ended = _record.Text();
                Trace("ended: " + _outcome.Ended);
                _ended = true;
                break;
            default:
                throw new ReplayDifference($"the flight record has a {kind} event that the member did not cause");
        }
    }

    private void Turn()
    {
        _now = new Instant(_record.Int64(), _record.Int64());
        _outcome.Turns++;
        _network.Sends = _disk.Misses = 0;
        _flushed = false;
        if (_outcome.FirstMillis == 0)
            _outcome.FirstMillis = _now.WallMillis;
        _outcome.LastMillis = _now.WallMillis;
        _options.Clock(_now);
        Trace("turn");
        _member.BeginTurn(_now);
    }

    private void EndTurn()
    {
        var recorded = _record.Span(OutputChecksum.Bytes).ToArray();
        _network.Flush();
        Span<byte> print = stackalloc byte[OutputChecksum.Bytes];
        _network.Checksum.Write(print);
        if (!print.SequenceEqual(recorded))
            throw new ReplayDifference("the output up to the end of this turn differs from the recorded output");
    }

    private void Accept()
    {
        long number = _record.Var();
        string remote = _record.Text();
        int listener = (int)_record.Var();
        Trace($"accepted c{number} from {remote}");
        if ((uint)listener >= (uint)_network.Listeners.Count)
            throw new ReplayDifference("the flight record has a connection on a listener that the member does not have");
        var connection = _network.Add(number, remote);
        connection.Credential = (ClientCredential)_record.Var();
        connection.Owner = _network.Listeners[listener](connection);
        if (connection.Owner is null)
            connection.Abort();
    }

    private ReplayConnection On(string what)
    {
        long number = _record.Var();
        Trace($"{what} c{number}");
        return _network[number];
    }

    private void Read()
    {
        long number = _record.Var();
        var fresh = _record.Sized();
        Trace($"read c{number}: {fresh.Length} bytes");
        _network[number].Deliver(fresh);
    }

    private void Closed()
    {
        long number = _record.Var();
        var reason = new CloseReason((CloseKind)_record.Var(), _record.Text());
        Trace($"closed c{number}: {reason.Text} ({reason.Kind})");
        _network[number].Broke(reason);
    }

    private void Took()
    {
        _record.Var();
        long number = _record.Var();
        int length = (int)_record.Var();
        int unsent = (int)_record.Var();
        Trace($"sent c{number}: {unsent} bytes are left");
        var connection = _network[number];
        _network.HashOutput(connection);
        connection.Left(length, unsent);
    }

    private void Ask()
    {
        var ask = (RecordAsk)_record.Byte();
        string text = _record.Text();
        var numbers = new long[_record.Var()];
        for (int i = 0; i < numbers.Length; i++)
            numbers[i] = _record.Int64();
        Trace($"asked: {ask} {(ask == RecordAsk.WriteInSession ? "" : text)} {string.Join(',', numbers)}");
        switch (ask)
        {
            case var _ when RecordAsks.ChangeOf(ask) is { } change:
                _member.Changes.Submit(new(change, Array.ConvertAll(numbers, static id => (byte)id), text), static _ => { });
                break;
            case RecordAsk.Transfer:
                _member.Host!.Ask(ProposalKind.Transfer, null, new ReplicaId((byte)numbers[0]), static (_, _) => { });
                break;
            case RecordAsk.AcceptLoss:
                _member.Host!.AcceptLoss(new Instant(numbers[0], numbers[1]), numbers[2..], static (_, _) => { });
                break;
            case RecordAsk.FinishUpgrade:
                _member.Rules.Window!.Finish();
                break;
            case RecordAsk.Retire:
                _member.Retire();
                break;
            case RecordAsk.BeginClose:
                _member.BeginClose();
                break;
            case RecordAsk.OpenSession:
                HostedSession.TryOpen(_member.Sessions, text, (int)numbers[0]);
                break;
            case RecordAsk.WriteInSession:
                Hosted(numbers[0]).TryWrite(Convert.FromBase64String(text));
                break;
            case RecordAsk.CloseSession:
                Hosted(numbers[0]).Close();
                break;
            case RecordAsk.Load:
                int busy = (int)numbers.ElementAtOrDefault(3); // older records do not have it
                _member.Measured(
                    new MeasuredLoad(numbers[0], numbers[1], numbers[2], text) { BusyPercent = busy }.WithOptionalNumbers([
                        .. numbers.Skip(4),
                    ])
                );
                break;
            default:
                throw new ReplayDifference($"the flight record contains a request of unknown kind {(byte)ask}");
        }
    }

    private HostedSession Hosted(long number) =>
        _member.Sessions.FindConnection(number) as HostedSession
        ?? throw new ReplayDifference("the flight record uses a session that the member does not have");

    private void Trace(string what) =>
        _options.Trace?.Invoke(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{_outcome.Turns, 8} {(_now.Micros / 1000) % 100_000_000, 10}.{_now.Micros % 1000:d3}  {what}"
            )
        );
}
