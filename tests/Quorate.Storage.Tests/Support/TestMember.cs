using Quorate.Simulation;
using Quorate.Storage.FileSystem;

namespace Quorate.Storage.Tests;

/// <summary>One member's store on a simulated or real disk, with methods for the writes that a core would request.</summary>
/// <remarks>The simulated disk needs paths with forward slashes, so tests that use it have the trait Platform=Linux.</remarks>
internal sealed class TestMember : IDisposable
{
    private readonly string? _temp;
    private readonly FileDisk? _fileDisk;
    private readonly Dictionary<int, Outbox> _outboxes = [];

    public TestMember(
        StorageLevel level,
        bool simulated,
        ulong seed = 1,
        int segmentBytes = 128 * 1024,
        int maxEntryBytes = 8 * 1024,
        bool portable = false,
        string? directory = null,
        long recentBytes = 256 * 1024
    )
    {
        RandomSource = new SeededRandom(seed);
        if (simulated)
        {
            Sim = new SimDisk(seed);
            Disk = Sim;
        }
        else
        {
            _temp = directory is null ? Path.Join(Path.GetTempPath(), "quorate-storage-" + Path.GetRandomFileName()) : null;
            Directory.CreateDirectory(directory ?? _temp!);
            Disk = _fileDisk = new FileDisk(() => { }, portable);
        }
        Options = new StorageOptions
        {
            DataDirectory = simulated ? "/data" : Path.Join(directory ?? _temp, "data"),
            Self = new ReplicaId(1),
            Level = level,
            SegmentBytes = segmentBytes,
            MaxEntryBytes = maxEntryBytes,
            RecentBytes = recentBytes,
            SnapshotDueBytes = segmentBytes,
        };
    }

    public StorageOptions Options { get; set; }
    public SeededRandom RandomSource { get; }
    public RecordingEventLog EventLog { get; } = new();
    public SimDisk? Sim { get; }
    public IDisk Disk { get; }
    public MemberStore Store { get; private set; } = null!;
    public long Now { get; set; } = 1_000;
    public PartitionLog Log => Store.Journal.Partition(0);

    public MemberStore Open()
    {
        _outboxes.Clear();
        return Store = MemberStore.Open(Disk, Options, RandomSource, EventLog);
    }

    /// <summary>Stops the store as SIGKILL would, and opens it again.</summary>
    public MemberStore KillAndOpen()
    {
        Kill();
        return Open();
    }

    public void Kill()
    {
        if (Sim is not null)
            Sim.Kill();
        else
        {
            Settle();
            Store.Dispose();
        }
    }

    /// <summary>Advances the store's clock, runs the simulated disk's due work, and polls the store.</summary>
    public void Advance(long micros = 0)
    {
        Now += micros;
        Sim?.RunDue(Now);
        Store.Poll(new Instant(Now, 0));
    }

    /// <summary>Advances the clock, and gives a real disk a millisecond to work.</summary>
    public void AdvanceWithDisk(long micros)
    {
        Advance(micros);
        if (Sim is null)
            Thread.Sleep(1);
    }

    /// <summary>Advances the clock in steps until the condition is true, for at most 10 simulated seconds on the simulated disk.</summary>
    public void AdvanceUntil(Func<bool> condition, string what, long stepMicros = 500)
    {
        long end = Now + 10_000_000;
        bool Step()
        {
            if (condition())
                return true;
            Advance(stepMicros);
            return false;
        }
        if (Sim is null)
            Wait.Until(Step, what);
        else
            while (!Step())
                if (Now > end)
                    throw new TimeoutException($"Still false after 10 simulated seconds: {what}");
    }

    /// <summary>Polls the store until it has no work in progress, or has failed.</summary>
    public void Settle(long maxMicros = 5_000_000)
    {
        long until = Now + maxMicros;
        while (Now < until && Store.Failed is null)
        {
            AdvanceWithDisk(Sim is not null ? 500 : 200);
            if (
                Store.Journal.IsQuiet
                && !Store.Snapshots.IsBusy
                && Store.Journal.Segments.Spare >= 2
                && (Sim?.NextDue ?? Instant.Never) == Instant.Never
            )
                return;
            if (Store.Journal.LowSpace && Store.Journal.IsQuiet && !Store.Snapshots.IsBusy)
                return;
        }
    }

    public Outbox OutboxOf(int partition = 0)
    {
        if (!_outboxes.TryGetValue(partition, out var box))
            _outboxes.Add(partition, box = new Outbox());
        return box;
    }

    /// <summary>Passes the writes in a partition's outbox to the journal.</summary>
    public void Gather(int partition = 0)
    {
        var box = OutboxOf(partition);
        foreach (ref readonly var v in box.Actions)
            Store.Journal.Partition(partition).Gather(v, box.EntriesOf(v));
        box.Clear();
    }

    public Ticket Append(long first, ulong term, params string[] texts) =>
        AppendTo(0, first, term, [.. texts.Select(t => new Entry(EntryKind.Command, Payload.Of(System.Text.Encoding.UTF8.GetBytes(t))))]);

    public Ticket AppendTo(int partition, long first, ulong term, params Entry[] entries)
    {
        var ticket = OutboxOf(partition).PersistAppend(first, term, entries);
        Gather(partition);
        return ticket;
    }

    public Ticket Vote(ulong term, ulong vote, int partition = 0)
    {
        var ticket = OutboxOf(partition).PersistPromise(new Promise(term, vote, vote * 7));
        Gather(partition);
        return ticket;
    }

    public string? Read(long index, int partition = 0) =>
        Store.Journal.Partition(partition).TryReadNow(index, out var e) ? System.Text.Encoding.UTF8.GetString(e.Payload) : null;

    /// <summary>Writes a snapshot that consists of the specified slices, and waits for its event.</summary>
    public SnapshotEvent Snapshot(long index, ulong term, params string[] slices)
    {
        var writer = Store.Snapshots.BeginWrite(0, new SnapshotIdentity(index, term, (ulong)index * 31));
        foreach (string s in slices)
            writer.Append(System.Text.Encoding.UTF8.GetBytes(s));
        writer.Finish(slices.Length);
        return NextEvent();
    }

    public SnapshotEvent NextEvent()
    {
        SnapshotEvent next = default;
        AdvanceUntil(() => Store.Snapshots.TryTakeEvent(out next), "a snapshot event arrives");
        return next;
    }

    /// <summary>Reads a stored snapshot through the stream that would send it to a peer.</summary>
    public byte[] ReadSnapshot(in BodyHandle body)
    {
        var stream = Store.Snapshots.OpenBody(body)!;
        var raw = ReadAll(stream, () => AdvanceWithDisk(500));
        stream.End();
        return raw;
    }

    internal static byte[] ReadAll(BodyStream stream, Action advance)
    {
        var raw = new byte[stream.Body.Bytes];
        for (int at = 0, rounds = 0; at < raw.Length && rounds < 20_000; rounds++)
        {
            int count = stream.Read(at, raw.AsSpan(at, Math.Min(1000, raw.Length - at)));
            if (count == BodyStream.Gone)
                throw new InvalidOperationException($"the body ends at {at}");
            if (count == BodyStream.Later)
                advance();
            at += count;
        }
        return raw;
    }

    public void LogBegin(long index, ulong term, SnapshotIdentity snapshot)
    {
        OutboxOf().PersistLogBegin(index, term, snapshot);
        Gather();
    }

    public string Folder => SimDisk.Directory(Sim!.Paths.First(p => p.EndsWith(".segment", StringComparison.Ordinal)));

    public void Dispose()
    {
        if (Sim is null)
            Store?.Dispose();
        _fileDisk?.Dispose();
        if (_temp is not null)
            Directory.Delete(_temp, recursive: true);
    }
}
