using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Pbft;

/// <summary>
/// The state machine of the PBFT simulation: each origin's last operation and result, the membership, and a total count. The state is split
/// into buckets by origin, so that state transfer can skip equal buckets (pbft.md §17 H5).
/// </summary>
internal sealed class PbftMachine(Membership formed, PbftOptions options, long snapshotBytes)
{
    private const int Buckets = 4;
    private readonly SortedDictionary<ulong, (long Sequence, long Result)> _origins = [];
    private MembershipTable _table = new(formed, options.CheckpointEvery, options.Window);
    private long _count,
        _bytes,
        _snapshotSlot;
    private ulong _term;
    private Digest _snapshotRoot;

    public long Slot { get; private set; }
    public long TimeMillis { get; private set; }
    public Membership Membership => _table.Membership;

    /// <summary>Corrupts the state, as a bit flip in memory would.</summary>
    public void Harm() => _count += 1_000_000;

    public (long Sequence, long Result) LastOf(ulong origin) => _origins.GetValueOrDefault(origin);

    /// <summary>Applies a slot, and reports the origin, sequence number and global position of each request that took effect.</summary>
    public void Apply(in EntryView entry, Action<ulong, long, long> executed)
    {
        var decision = Decision.Read(entry.Payload.ToArray())!;
        Invariant.That(entry.Index == decision.Slot, "DeliverInOrder", $"the entry at {entry.Index} is the decision of {decision.Slot}");
        Slot = entry.Index;
        _term = entry.Term;
        _bytes += decision.Batch.Bytes.Length;
        TimeMillis = Math.Max(TimeMillis, decision.Batch.StampMillis);
        foreach (var e in decision.Batch.Envelopes)
        {
            if (e.Kind == EnvelopeKind.Approval && Approval.Read(e.Body.Span) is { } approval)
                _table.Apply(Slot, e.Origin, approval);
            if (e.Kind is not (EnvelopeKind.Request or EnvelopeKind.Direct) || ClientOperation.Read(e.Body) is not { } operation)
                continue;
            long last = LastOf(e.Origin).Sequence;
            // A member's sequence numbers have no gaps (sessions.md §8). A client's only need to increase.
            if (IsMember(e.Origin) ? operation.Sequence != last + 1 : operation.Sequence <= last)
                continue;
            _origins[e.Origin] = (operation.Sequence, ++_count);
            executed(e.Origin, operation.Sequence, _count);
        }
    }

    /// <summary>Returns whether the origin is a current or recent voter.</summary>
    private bool IsMember(ulong origin) => Membership.Electorates.Any(e => e.Voters.Any(v => v.Directory == origin));

    /// <summary>Returns the state to certify at a checkpoint and, if a snapshot is due, its parts.</summary>
    public (StateAt State, byte[][]? Snapshot) Checkpoint()
    {
        byte[][] parts = Parts();
        var root = RootOf(parts);
        bool begins = _bytes >= snapshotBytes;
        if (begins)
            Begin(Slot, root);
        return (new StateAt(Slot, root, _snapshotSlot, _snapshotRoot, Membership.Digest), begins ? parts : null);
    }

    public static Digest RootOf(byte[][] parts) => StateList.RootOf(DigestsOf(parts));

    public static Digest[] DigestsOf(byte[][] parts) => Array.ConvertAll(parts, p => Digest.Of(p));

    public byte[][] Parts()
    {
        var parts = new byte[Buckets + 1][];
        for (int b = 0; b < Buckets; b++)
        {
            var w = new ByteWriter();
            foreach (var (origin, row) in _origins)
            {
                if (origin % Buckets != (ulong)b)
                    continue;
                w.UInt64(origin);
                w.Int64(row.Sequence);
                w.Int64(row.Result);
            }
            parts[b] = w.Written.ToArray();
        }
        var rest = new ByteWriter();
        rest.Int64(Slot);
        rest.UInt64(_term);
        rest.Int64(_count);
        rest.Int64(TimeMillis);
        _table.Write(rest);
        parts[Buckets] = rest.Written.ToArray();
        return parts;
    }

    public static PbftMachine Restore(byte[][] parts, PbftOptions options, long snapshotBytes)
    {
        var r = new ByteReader(parts[Buckets]);
        long slot = r.Int64();
        ulong term = r.UInt64();
        long count = r.Int64(),
            time = r.Int64();
        var machine = new PbftMachine(Membership.Initial(ClusterConfiguration.None), options, snapshotBytes)
        {
            Slot = slot,
            TimeMillis = time,
        };
        (machine._term, machine._count, machine._table) = (
            term,
            count,
            MembershipTable.Read(ref r, options.CheckpointEvery, options.Window)!
        );
        for (int b = 0; b < Buckets; b++)
        for (var row = new ByteReader(parts[b]); !row.AtEnd; )
            machine._origins.Add(row.UInt64(), (row.Int64(), row.Int64()));
        machine.Begin(slot, RootOf(parts));
        return machine;
    }

    private void Begin(long slot, Digest root) => (_snapshotSlot, _snapshotRoot, _bytes) = (slot, root, 0);
}
