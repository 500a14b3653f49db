using Quorate.Simulation.Time;
using Quorate.Storage;

namespace Quorate.Simulation.Core;

/// <summary>A member that exchanges packets over a <see cref="LossyNetwork"/>, and writes snapshots in slices over several turns.</summary>
internal abstract class PacketNode(Schedule schedule, Trace trace, int number, SimClock clock, SimDisk disk, ulong seed)
    : StoredNode(schedule, trace, number, clock, disk)
{
    private protected readonly Queue<CorePacket> _inbox = new();
    private protected readonly Queue<HostMessage> _hostInputs = new();
    private protected readonly List<(ReplicaId To, ProtocolMessage Message, Ticket After, long Order)> _held = [];
    private protected PayloadChunks _chunks = new();
    private protected SnapshotWriter? _writing;
    private protected long _heldOrder, _link;
    private protected ulong _appliedTerm;
    private protected bool _snapshotPending;
    private byte[] _slices = [];
    private int _written;

    public ReplicaId Self { get; } = new((byte)number);
    public SimSeed Seed { get; } = new(seed);
    public PartitionLog Log => _log!;

    /// <summary>The number of writes and deliveries so far. It does not change in an idle group.</summary>
    public long Busy { get; protected set; }

    public void Notify(HostMessage message)
    {
        if (!Alive) return;
        _hostInputs.Enqueue(message);
        WakeAfter(1);
    }

    /// <summary>Tells this node and every other running node that the link between them is up.</summary>
    public void NotifyLinks(IEnumerable<PacketNode> nodes)
    {
        foreach (var other in nodes)
        {
            if (other == this || !other.Alive) continue;
            other.Notify(new LinkUp(Self, Directory, Run));
            Notify(new LinkUp(other.Self, other.Directory, other.Run));
        }
    }

    protected override void Forget(bool silent)
    {
        _alive = false;
        _inbox.Clear();
        _hostInputs.Clear();
        _held.Clear();
        _writing = null;
        _snapshotPending = false;
        _log = null;
        _store = null;
    }

    protected void BeginSnapshot(byte[] state, ulong digest)
    {
        _slices = state;
        _written = 0;
        _snapshotPending = true;
        _writing = _store!.Snapshots.BeginWrite(0, new SnapshotIdentity(Applied, _appliedTerm, digest));
    }

    /// <summary>Writes the next slice of the snapshot, and finishes the snapshot after the last one.</summary>
    protected void WriteSlice(int maxBytes, int rows)
    {
        int n = Math.Min(maxBytes, _slices.Length - _written);
        _writing!.Append(_slices.AsSpan(_written, n));
        _written += n;
        if (_written == _slices.Length)
        {
            _writing.Finish(rows);
            _writing = null;
        }
        WakeAfter(20);
    }

    protected ByteWriter ReadSnapshot(BodyHandle body)
    {
        var whole = new ByteWriter(256);
        var reader = _store!.Snapshots.OpenForRestore(body);
        while (reader.ReadSlice(out var slice)) whole.Bytes(slice);
        return whole;
    }
}
