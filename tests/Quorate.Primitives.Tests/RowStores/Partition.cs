using System.Text;
using Quorate.Primitives.Inventory;
using Quorate.Primitives.Locks;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Simulates a partition with two replicas. The leader prepares commands ahead of the applied state and may lose its leadership, and the
/// follower applies the log. Both must be equal after every entry.
/// </summary>
internal sealed class Partition : IApplySink, IRevocableSessions
{
    private readonly Queue<Entry> _log = new();
    private readonly ByteWriter _transaction = new(),
        _result = new();
    private readonly Dictionary<long, long> _numbers = [];
    private long _sequence,
        _applied,
        _predictedZxid;

    public readonly record struct Entry(long Session, byte[]? Transaction, Action<Answer>? Then);

    public Partition(PartitionStateMachine? leader = null, PartitionStateMachine? follower = null)
    {
        (Leader, Follower) = (leader ?? new PartitionStateMachine(), follower ?? new PartitionStateMachine());
        Watch();
    }

    /// <summary>
    /// Gets a value indicating whether there is no leader. Both replicas then evaluate each request when they apply it, and must produce
    /// the same transaction.
    /// </summary>
    public bool IsLeaderless { get; init; }

    /// <summary>Gets the number of members that must agree for at least one of them to be correct.</summary>
    public int Witnesses { get; init; } = 1;

    /// <summary>Gets or sets the level of rules that commands carry.</summary>
    public RulesLevel Level { get; set; } = RulesLevel.Latest;

    public PartitionStateMachine Leader { get; private set; }
    public PartitionStateMachine Follower { get; private set; }

    /// <summary>Gets the version of the last applied entry.</summary>
    public long Zxid { get; private set; }

    /// <summary>Sets the initial version. Tests can use the numbers below it as tokens.</summary>
    public long InitialZxid
    {
        init => Zxid = value;
    }

    public long TimeMillis { get; set; } = 1_000_000;

    /// <summary>Gets or sets the leader's monotonic clock.</summary>
    public long ClockMillis { get; set; } = 1;

    /// <summary>Gets the rows as a watcher sees them.</summary>
    public SortedDictionary<string, string> Watched { get; } = new(StringComparer.Ordinal);

    /// <summary>Gets the sessions that functions see as revoked.</summary>
    public HashSet<long> Revoked { get; } = [];

    public int PendingEntries => _log.Count;

    public Action<Answer>? Applied { get; set; }

    /// <summary>Prepares a command. It takes effect when <see cref="Apply"/> reaches it.</summary>
    public long Send(
        long session,
        PrimitiveKind kind,
        string name,
        byte operation,
        Action<ByteWriter>? arguments = null,
        Action<Answer>? then = null,
        long confirmed = 0,
        long number = 0
    )
    {
        if (number == 0)
            number = _numbers[session] = _numbers.GetValueOrDefault(session) + 1;
        var w = new ByteWriter();
        w.Int32(PrimitiveRequest.MarkerOf(Level));
        w.Int64(number);
        w.Int64(confirmed);
        w.Byte((byte)kind);
        w.Text(name);
        w.Byte(operation);
        arguments?.Invoke(w);
        Prepare(session, w.Written, then);
        return number;
    }

    public void Prepare(long session, ReadOnlySpan<byte> request, Action<Answer>? then = null, int maxBytes = 1 << 20, byte member = 0)
    {
        _transaction.Clear();
        long clock = IsLeaderless ? 0 : ClockMillis;
        var context = new PrepareContext(
            ++_sequence,
            session,
            TimeMillis,
            maxBytes,
            Zxid: PredictZxid(),
            ClockMillis: clock,
            Member: member,
            Witnesses: Witnesses
        )
        {
            Sessions = this,
        };
        Leader.Prepare(context, request, _transaction);
        byte[] transaction = _transaction.Written.ToArray();
        _log.Enqueue(new Entry(session, transaction, then));
        if (!IsLeaderless)
            return;
        _transaction.Clear();
        Follower.Prepare(context, request, _transaction);
        Assert.Equal(transaction, _transaction.Written.ToArray());
        Apply();
    }

    public void End(long session)
    {
        PredictZxid();
        _sequence++;
        Leader.PrepareSessionEnd(_sequence, session);
        _log.Enqueue(new Entry(session, null, null));
        if (!IsLeaderless)
            return;
        Follower.PrepareSessionEnd(_sequence, session);
        Apply();
    }

    /// <summary>Prepares the background requests that are due, and returns their number.</summary>
    public int RunDue(int most = 1000)
    {
        var requests = new List<byte[]>();
        if (Leader.HasDue(ClockMillis))
            Leader.CollectDue(most, requests);
        foreach (byte[] request in requests)
            Prepare(0, request);
        return requests.Count;
    }

    /// <summary>Applies the next entries of the log at both replicas.</summary>
    public void Apply(int count = 1, int slice = int.MaxValue)
    {
        for (; count > 0 && _log.TryDequeue(out var entry); count--)
        {
            Zxid++;
            var result = Apply(Leader, entry, slice);
            Leader.ReleasePending(++_applied);
            if (IsLeaderless)
                Follower.ReleasePending(_applied);
            byte[] other = Apply(Follower, entry, int.MaxValue);
            Assert.Equal(other, result);
            Assert.Equal(Follower.Digest, Leader.Digest);
            Assert.Equal(0, Leader.Store.Mismatches + Leader.Store.Skipped);
            var answer = new Answer(entry, Zxid, result);
            entry.Then?.Invoke(answer);
            Applied?.Invoke(answer);
        }
    }

    /// <summary>Applies all entries, and runs background requests until none is due.</summary>
    public void Settle()
    {
        do Apply(int.MaxValue);
        while (RunDue() > 0);
        Assert.Equal(0, Leader.Store.PendingCount);
    }

    /// <summary>Makes the follower the leader, and returns the prepared entries that are lost.</summary>
    public List<Entry> ChangeLeader(int survive = 0)
    {
        Apply(survive);
        var lost = _log.ToList();
        _log.Clear();
        Leader.ResetPending();
        (Leader, Follower) = (Follower, Leader);
        (_sequence, _applied) = (0, 0);
        Watch();
        return lost;
    }

    /// <summary>
    /// Restores a replica from a snapshot of the leader. It replaces the follower, unless entries are applied during the snapshot.
    /// </summary>
    public void Restore(int slice, int applyBetween = 0)
    {
        var slices = new List<byte[]>();
        var w = new ByteWriter();
        Leader.BeginSnapshot(w);
        var (digest, rows) = (Leader.Digest, Leader.RowCount);
        slices.Add(w.Written.ToArray());
        for (bool last = false; !last; )
        {
            Apply(applyBetween);
            w.Clear();
            last = Leader.WriteSnapshotSlice(slice, w);
            slices.Add(w.Written.ToArray());
        }
        var restored = new PartitionStateMachine();
        restored.BeginRestore();
        foreach (byte[] piece in slices)
            Assert.True(restored.RestoreSlice(piece));
        Assert.True(restored.EndRestore());
        Assert.Equal(digest, restored.Digest);
        Assert.Equal(rows, restored.RowCount);
        Assert.Equal(Leader.Memory.Live, Enum.GetValues<MemoryPart>().Sum(Leader.MemoryOf));
        AssertSizes(Leader);
        AssertSizes(restored);
        if (applyBetween == 0)
            Follower = restored;
    }

    /// <summary>Compares the tracked sizes and lock counts with a scan. <see cref="Restore"/> does so for every test.</summary>
    public static void AssertSizes(PartitionStateMachine machine) => AssertSizes(machine.Store.RowsOf(PrimitiveKind.Map, "m"u8).Applied);

    public static void AssertSizes(RowTable table)
    {
        var scanned = new Dictionary<string, PrimitiveSize>();
        long held = 0,
            waiters = 0,
            contended = 0;
        for (int row = 1; row < table.Limit; row++)
        {
            if (!table.IsInUse(row) || !RowKeys.TrySplit(table.Key(row), out var kind, out var name, out var key))
                continue;
            string scope = Encoding.Latin1.GetString(table.Key(row)[..(name.Length + 2)]);
            var size = scanned.GetValueOrDefault(scope);
            scanned[scope] = new(size.Rows + 1, size.Bytes + table.Key(row).Length + table.Value(row).Length);
            var head = kind <= PrimitiveKind.Semaphore && key.IsEmpty ? WaitQueueHead.Read(table.Value(row)) : default;
            (held, waiters) = (held + (head.Holders > 0 ? 1 : 0), waiters + head.Waiting);
            if (head.Waiting == 0)
                continue;
            contended++;
            Assert.NotEqual(0, table.Sizes!.Contended!.Find(table.Key(row)));
        }
        foreach (var (scope, size) in scanned)
            Assert.Equal(size, table.Sizes!.Of(Encoding.Latin1.GetBytes(scope)));
        Assert.Equal((held, waiters), (table.Sizes!.LocksHeld, table.Sizes.LockWaiters));
        Assert.Equal(contended, table.Sizes.Contended?.Count ?? 0);
    }

    public byte[] Query(PrimitiveKind kind, string name, byte operation, Action<ByteWriter>? arguments = null)
    {
        var w = new ByteWriter();
        w.Byte((byte)kind);
        w.Text(name);
        w.Byte(operation);
        arguments?.Invoke(w);
        _result.Clear();
        Leader.Store.Query(w.Written, _result);
        return _result.Written.ToArray();
    }

    public RevocationTarget? FindTarget(long session, long requester) => new(10_000, 1, IsPermitted: true);

    public bool IsRevoked(long session) => Revoked.Contains(session);

    public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { }

    private long PredictZxid() => _predictedZxid = _log.Count == 0 ? Zxid + 1 : _predictedZxid + 1;

    private byte[] Apply(PartitionStateMachine machine, Entry entry, int slice)
    {
        _result.Clear();
        var context = new ApplyContext(Zxid, Zxid, TimeMillis, entry.Session, entry.Session != 0);
        if (entry.Transaction is { } transaction)
            for (int at = 0; (at = machine.ApplySome(context, transaction, at, slice, this, _result)) != 0; ) { }
        else
            while (!machine.ApplySessionEnd(context, entry.Session, this, slice)) { }
        return _result.Written.ToArray();
    }

    private void Watch()
    {
        Follower.Store.Watcher = null;
        Leader.Store.Watcher = new Mirror(Watched);
    }

    private sealed class Mirror(SortedDictionary<string, string> rows) : IRowWatcher
    {
        private long _last;

        public void Changed(in RowChange change)
        {
            Assert.True(change.Version >= _last, "a change arrived out of log order");
            _last = change.Version;

            // A name may contain any bytes, and Latin-1 keeps different names distinct.
            string key = $"{change.Kind} {Encoding.Latin1.GetString(change.Name)} {Convert.ToHexString(change.Key)}";
            if (change.Exists)
                rows[key] = Convert.ToHexString(change.Value);
            else
                Assert.True(rows.Remove(key), "a row that did not exist was removed");
        }
    }
}

/// <summary>Holds the result that the client's member gets when a command is applied.</summary>
internal sealed class Answer(Partition.Entry entry, long zxid, byte[] result)
{
    public Partition.Entry Entry { get; } = entry;
    public long Zxid { get; } = zxid;
    public byte[] Bytes { get; } = result;
    public long Number => new ByteReader(Bytes).Int64();
    public AnswerCode Code => (AnswerCode)Bytes[8];
    public ByteReader Fields => new(Bytes.AsSpan(9));
    public string Reason => Code == AnswerCode.Invalid ? Fields.Text() : "";
}
