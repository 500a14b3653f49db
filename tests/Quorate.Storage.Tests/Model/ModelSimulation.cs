using System.Globalization;
using System.Text;
using Quorate.Simulation;

namespace Quorate.Storage.Tests;

/// <summary>The exception that is thrown when storage disagrees with the model.</summary>
public sealed class ModelViolationException(string what) : Exception(what);

/// <summary>
/// Runs a member's storage on the simulated disk through random writes, faults and restarts, and compares it with a model. The model keeps
/// the expected state after every write. Recovery must produce one of these states, and none older than the last that was reported durable.
/// It may report only damage that the simulation injected, and no batch number may be used twice.
/// </summary>
public sealed partial class ModelSimulation
{
    private sealed class Model
    {
        public readonly Outbox Outbox = new();
        public readonly List<(Ticket Ticket, ModelState State)> Steps = [];
        public int DurableStep;
        public ulong Term = 1;
        public long Commit;
        public SnapshotIdentity Stored;
        public bool BaseLost;
        public ModelState Now => Steps[^1].State;

        public void Reset(ModelState state)
        {
            Steps.Clear();
            Steps.Add((Ticket.None, state));
            DurableStep = 0;
            Outbox.LastTicket = Ticket.None;
            Outbox.Clear();
        }
    }

    private const int Starts = 8;

    private readonly ulong _seed;
    private Prng _random;
    private readonly SimDisk _disk;
    private readonly RecordingEventLog _eventLog = new();
    private readonly StorageOptions _options;
    private readonly SeededRandom _randomSource;
    private readonly Model[] _models;
    private MemberStore? _store;
    private long _now = 1_000;
    private readonly bool _writesMuch,
        _usesAllKinds,
        _keepsLogsShort,
        _writesRecords;
    private int _nonce;

    /// <param name="seed">Determines the whole run.</param>
    /// <param name="trace">Whether to add every disk operation to the trace.</param>
    /// <param name="records">Whether the cores also write local records.</param>
    public ModelSimulation(ulong seed, bool trace = false, bool records = false)
    {
        _writesRecords = records;
        _seed = seed;
        _random = new Prng(seed);
        _fetchRandom = new Prng(seed + 0x5EED);
        _writesMuch = _random.Chance(0.3);
        _usesAllKinds = _random.Chance(0.6);
        _keepsLogsShort = _random.Chance(0.4);
        _disk = new SimDisk(seed * 31 + 7);
        if (trace)
            _disk.Trace = t => _eventLog.Log(LogEvent.Protocol, Severity.Debug, t);
        _randomSource = new SeededRandom(seed);
        _models = new Model[1 + _random.Below(3)];
        for (int i = 0; i < _models.Length; i++)
        {
            _models[i] = new Model();
            _models[i].Reset(ModelState.Empty);
        }
        bool alone = _random.Chance(0.3);
        _options = new StorageOptions
        {
            DataDirectory = "/data",
            Self = new ReplicaId(1),
            SegmentBytes = 64 * 1024,
            MaxEntryBytes = 1024,
            RecentBytes = 32 * 1024,
            SnapshotDueBytes = 64 * 1024,
            MayResetDirectory = alone ? null : static _ => true,
        };
    }

    public List<string> Trace => _eventLog.Lines;
    public ModelCounts Counts { get; } = new();

    public void Run()
    {
        for (int start = 0; start < Starts; start++)
        {
            if (!TryOpen())
                return;
            bool cut = RunUntilStop();
            bool power = cut || _random.Chance(0.5);
            Stop(power);
            if (!_random.Chance(0.25))
                continue;
            InjectDamage();
            _isDamagedBelowUnsynced = !power;
        }
        TryOpen();
    }

    /// <summary>
    /// Runs random steps until they are done, the machine crashes during a disk operation, or the journal fails. Returns true to request a
    /// power failure while an opening, or the moved entries after it, are being written.
    /// </summary>
    private bool RunUntilStop()
    {
        int steps = (int)_random.Between(5, _writesMuch ? 300 : 120);
        if (_random.Chance(0.15))
            _disk.CrashAfter(_random.Below(300));
        if (_random.Chance(0.1))
            FailSoon();
        int ring = _store!.Journal.Segments.Ring;
        long powerFailsAt = _random.Chance(0.3) ? 0 : long.MaxValue; // in batches written; 0 until a new segment arms it
        try
        {
            for (int i = 0; i < steps && _store!.Failed is null; i++)
            {
                Step();
                var journal = _store.Journal;
                if (powerFailsAt == 0 && journal.Segments.Ring > ring && _random.Chance(0.5))
                    powerFailsAt = journal.BatchesWritten + _random.Below(3);
                ring = journal.Segments.Ring;
                if (powerFailsAt is > 0 and < long.MaxValue && journal.BatchesWritten >= powerFailsAt && !journal.IsQuiet)
                    return true;
            }
        }
        catch (SimCrash)
        {
            _eventLog.Log(LogEvent.Protocol, Severity.Debug, "stopped in the middle of an operation");
        }
        return false;
    }

    private void Stop(bool power)
    {
        _writer = null;
        _receiver = null;
        _fetches.Clear();
        _wasFull = _full;
        _eventLog.Log(LogEvent.Protocol, Severity.Debug, power ? "power cut" : "kill");
        if (power)
            _disk.Crash();
        else
            _disk.Kill();
        DisarmFaults();
        _store = null;
        if (power)
            CheckBatchNumbers(); // the disk shows exactly what the next start will find
    }

    private PartitionLog LogOf(int p) => _store!.Journal.Partition(p);

    private static string Format(FormattableString t) => t.ToString(CultureInfo.InvariantCulture);

    private static string TextOf(in EntryView e) =>
        e.Kind == EntryKind.Configuration ? Convert.ToHexString(e.Payload) : Encoding.UTF8.GetString(e.Payload);

    public override string ToString() => $"seed {_seed}";
}
