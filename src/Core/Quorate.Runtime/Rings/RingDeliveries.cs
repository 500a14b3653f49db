using Quorate.Runtime.Replica;

namespace Quorate.Runtime.Rings;

/// <summary>
/// Passes the deliveries of a standalone ring to its listeners, and stores nothing. Each message carries its sender and sequence number, so
/// that the sender recognizes its own.
/// </summary>
internal sealed class RingDeliveries(ReplicaId self) : IReplicaState
{
    private const int HeadBytes = 1 + 8;
    private readonly SortedDictionary<long, Action<bool>> _waiting = [];
    private readonly List<Action<RingDelivery>> _listeners = [];
    private long _lastMessage;
    private RingDelivery? _transitional;

    /// <summary>Gets the configuration of the current ring, or <see langword="null"/> before the first one.</summary>
    public RingDelivery? Ring { get; private set; }

    /// <summary>Gets the number of delivered messages.</summary>
    public long Messages { get; private set; }
    public long Configurations { get; private set; }
    public int Waiting => _waiting.Count;

    public long AppliedIndex { get; private set; }
    public ulong AppliedTerm { get; private set; }
    public List<Proposal> Proposals { get; } = [];
    public bool LowSpace { get; set; }
    public bool MayPrepare { get; set; } = true;

    /// <summary>
    /// Submits a message. The answer is true once it is delivered here, or false if it was refused because too many are pending.
    /// </summary>
    public void Send(ReadOnlySpan<byte> message, Action<bool> answer)
    {
        var w = new ByteWriter(HeadBytes + message.Length);
        w.Byte(self.Value);
        w.Int64(++_lastMessage);
        w.Bytes(message);
        _waiting.Add(_lastMessage, answer);
        Proposals.Add(new Proposal(-_lastMessage, ProposalKind.Command, Payload.Of(w.Written.ToArray())));
    }

    /// <summary>Adds a listener, and immediately sends it the current configuration.</summary>
    public void Listen(Action<RingDelivery> listener)
    {
        _listeners.Add(listener);
        if (Ring is { } ring)
            listener(ring);
        if (_transitional is { } goingOn)
            listener(goingOn);
    }

    public void Leave(Action<RingDelivery> listener) => _listeners.Remove(listener);

    public void Apply(in EntryView entry)
    {
        Invariant.That(entry.Index == AppliedIndex + 1, "ApplyInOrder", $"delivery {entry.Index} after {AppliedIndex}");
        AppliedIndex = entry.Index;
        AppliedTerm = entry.Term;
        if (entry.Kind == EntryKind.Configuration)
            Change(entry);
        else if (entry.Payload.Length >= HeadBytes)
            Deliver(entry.Payload);
    }

    public void OnAnswer(long proposal, AnswerKind answer, long position, in Payload result)
    {
        if (_waiting.Remove(-proposal, out var waiting))
            waiting(false);
    }

    private void Change(in EntryView entry)
    {
        var present = ClusterConfiguration.Decode(entry.Payload)!;
        var members = present.Members.Select(m => m.Id).ToArray();
        Configurations++;
        if (present.Outgoing.Length > 0)
        {
            _transitional = new RingDelivery(DeliveryKind.Transitional, Ring!.Ring, members);
            Notify(_transitional);
            return;
        }
        _transitional = null;
        Ring = new RingDelivery(DeliveryKind.Ring, new RingName(members[0], present.Members[0].Directory, entry.Term), members);
        Notify(Ring);
    }

    private void Deliver(ReadOnlySpan<byte> payload)
    {
        var r = new ByteReader(payload);
        var from = new ReplicaId(r.Byte());
        long number = r.Int64();
        Messages++;
        if (_listeners.Count > 0)
            Notify(new RingDelivery(DeliveryKind.Message, Ring!.Ring, [], from, payload[HeadBytes..].ToArray()));
        if (from == self && _waiting.Remove(number, out var answer))
            answer(true);
    }

    private void Notify(RingDelivery delivery)
    {
        foreach (var listener in _listeners)
            listener(delivery);
    }

    public void Begin(ClusterConfiguration formed) { }

    // A standalone ring stores nothing, so its snapshots are empty.

    public ulong Digest => 0;
    public long EncodedBytes => 0;
    public long RowCount => 0;

    public int BeginSnapshot(ByteWriter first, ByteWriter second, int max) => 0;

    public bool WriteSnapshotSlice(int bytes, ByteWriter into) => true;

    public void AbandonSnapshot() { }

    public void BeginRestore() { }

    public bool RestoreSome(ReadOnlySpan<byte> slice, ref int taken, ref ConfigurationAt? configuration)
    {
        taken = slice.Length;
        return true;
    }

    public void EndInstall(in SnapshotIdentity snapshot, ConfigurationAt configuration) { }
}
