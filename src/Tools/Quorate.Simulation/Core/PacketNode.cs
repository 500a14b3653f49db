using Quorate.Simulation.Time;
using Quorate.Storage;

namespace Quorate.Simulation.Core;

/// <summary>A member that exchanges packets over a <see cref="LossyNetwork"/>, and writes snapshots in slices over several turns.</summary>
internal abstract class PacketNode(Schedule schedule, Trace trace, int number, SimClock clock, SimDisk disk, ulong seed)
    : StoredNode(schedule, trace, number, clock, disk)
{
    private protected readonly Queue<CorePacket> _inbox = new();
    private protected readonly Queue<HostMessage> _hostInputs = new();
    private readonly List<(ReplicaId To, ProtocolMessage Message, Ticket After, long Order)> _held = [],
        _released = [];
    private protected PayloadChunks _chunks = new();
    private protected SnapshotWriter? _writing;
    private protected long _link;
    private protected ulong _appliedTerm;
    private protected bool _snapshotPending;
    private byte[] _slices = [];
    private int _written;
    private long _heldOrder;

    public ReplicaId Self { get; } = new((byte)number);
    public SimSeed Seed { get; } = new(seed);
    public PartitionLog Log => _log!;

    /// <summary>The number of writes and deliveries so far. It does not change in an idle group.</summary>
    public long Busy { get; protected set; }

    public void Notify(HostMessage message)
    {
        if (!Alive)
            return;
        _hostInputs.Enqueue(message);
        WakeAfter(1);
    }

    /// <summary>Tells this node and every other running node that the link between them is up.</summary>
    public void NotifyLinks(IEnumerable<PacketNode> nodes)
    {
        foreach (var other in nodes)
        {
            if (other == this || !other.Alive)
                continue;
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

    protected abstract void Check();

    protected abstract void Process();

    protected abstract void OnDurable(Ticket upTo);

    /// <summary>Checks that the claims of an outgoing message would survive a crash.</summary>
    protected abstract void CheckSend(ReplicaId to, ProtocolMessage message);

    protected abstract void Send(ReplicaId to, ProtocolMessage message);

    protected override void Stepped()
    {
        Check();
        Process();
        Feed();
    }

    /// <summary>Passes the queued host messages to the core.</summary>
    protected void Feed()
    {
        while (_hostInputs.TryDequeue(out var message))
        {
            RunningCore!.Receive(Now, Sender.Host, message, _outbox);
            Check();
            Process();
        }
    }

    protected void SendWhenDurable(in OutboxAction action)
    {
        if (action.Ticket > _reported)
        {
            _held.Add((action.To, action.Message!, action.Ticket, _heldOrder++));
            return;
        }
        CheckSend(action.To, action.Message!);
        Send(action.To, action.Message!);
    }

    /// <summary>
    /// Sends the held messages whose writes are now durable. Each is checked against the state at its own ticket, because later writes of
    /// the same batch may have overwritten what it claims.
    /// </summary>
    protected override void Release(Ticket durable)
    {
        int kept = 0;
        for (int i = 0; i < _held.Count; i++)
        {
            if (_held[i].After <= durable)
                _released.Add(_held[i]);
            else
                _held[kept++] = _held[i];
        }
        _held.RemoveRange(kept, _held.Count - kept);
        _released.Sort(static (a, b) => a.After != b.After ? a.After.CompareTo(b.After) : a.Order.CompareTo(b.Order));
        foreach (var held in _released)
        {
            OnDurable(held.After);
            CheckSend(held.To, held.Message);
        }
        OnDurable(durable);
        foreach (var held in _released)
            Send(held.To, held.Message);
        _released.Clear();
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
        while (reader.ReadSlice(out var slice))
            whole.Bytes(slice);
        return whole;
    }
}
