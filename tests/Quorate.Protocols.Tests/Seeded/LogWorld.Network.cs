namespace Quorate.Protocols.Tests.Seeded;

/// <summary>How messages travel, disks sync and timers ring.</summary>
internal abstract partial class LogWorld<TNode>
{
    private readonly ByteWriter _bytes = new();

    /// <summary>A message leaves: the promises about all replicas hear of it.</summary>
    protected abstract void Leaves(LogNode from, ReplicaId to, ProtocolMessage message);

    /// <summary>A step is over.</summary>
    protected virtual void Stepped(int n, TNode node) { }

    protected virtual string WordsOf(ProtocolMessage message) => message.GetType().Name;

    /// <summary>Links may keep their order.</summary>
    protected virtual long ArrivalOf(int from, int to, long at, bool body) => at;

    public virtual void Noted(LogNode node, in OutboxAction note) =>
        Says?.Invoke($"{Now, 9} {node.Id} {note.Text} {note.A} {note.B} {note.C}");

    public void Send(LogNode from, ReplicaId to, ProtocolMessage message)
    {
        Says?.Invoke($"{Now, 9} {from.Id}->{to} {WordsOf(message)}");
        Leaves(from, to, message);
        _bytes.Clear();
        if (_codec.Encode(message, from.Memory, _bytes) != EntryRead.Here)
        {
            HearLater(from, new Undelivered(to));
            return;
        }
        Trace.Add(_bytes.Written);
        Trace.Add((ulong)to.Value);
        int target = to.Value - 1;
        if (Cut[from.Id.Value - 1, target] || (!Healed && Chance.Chance(_shape.Loss)))
        {
            if (message is BodyMessage || Chance.Chance(0.3))
                HearLater(from, new Undelivered(to));
            return;
        }
        var bytes = _bytes.Written.ToArray();
        var body = message is BodyMessage b ? b.Body with { Token = 1 } : default;
        var sender = new Sender(from.Id, from.Directory, (long)from.Run);
        Travel(target, bytes, body, sender);
        if (!Healed && message is not BodyMessage && Chance.Chance(_shape.Duplicate))
            Travel(target, bytes, body, sender);
    }

    private void Travel(int target, byte[] bytes, BodyHandle body, Sender sender)
    {
        long delay = Chance.Between(200, 3_000);
        if (!Healed && Chance.Chance(_shape.Straggle))
            delay = Chance.Between(3_000, 400_000);
        At(ArrivalOf(sender.Id.Value - 1, target, Now + delay, body.Token != 0), () => Arrive(target, bytes, body, sender));
    }

    private void Arrive(int target, byte[] bytes, BodyHandle body, Sender sender)
    {
        var node = Nodes[target];
        if (!node.Up)
        {
            if (body.Token != 0)
                HearLater(Node(sender.Id), new Undelivered(node.Id));
            return;
        }
        if (_stalledUntil[target] > Now)
        {
            At(_stalledUntil[target], () => Arrive(target, bytes, body, sender with { Old = true }));
            return;
        }
        var message = _codec.Decode(bytes, node.Chunks, body) ?? throw new InvalidOperationException("what was encoded cannot be decoded");
        node.Receive(Local(node), sender, message);
        After(target);
    }

    private void HearLater(LogNode node, HostMessage message) => At(Now + Chance.Below(2_000), () => Hear(node.Id.Value - 1, message));

    private void Hear(int n, HostMessage message)
    {
        var node = Nodes[n];
        if (!node.Up)
            return;
        if (_stalledUntil[n] > Now)
        {
            ulong run = node.Run;
            At(_stalledUntil[n], () =>
            {
                if (node.Run == run)
                    Hear(n, message);
            });
            return;
        }
        if (message is SnapshotStored s && s.Snapshot.Index <= ViewOf(node).Snapshot)
            return;
        node.Receive(Local(node), Sender.Host, message);
        After(n);
    }

    private void LinkUp(int at, int peer)
    {
        var node = Nodes[peer];
        if (node.Up && !Cut[peer, at])
            At(Now + Chance.Below(3_000), () =>
            {
                if (node.Up)
                    Hear(at, new LinkUp(node.Id, node.Directory, node.Run));
            });
    }

    /// <summary>After each step: timers and disk; and now and then a fork takes the place of its original.</summary>
    private void After(int n)
    {
        var node = Nodes[n];
        bool fork = Chance.Chance(0.01); // drawn in every build, so that a seed is the same world in all of them
#if MUTANTS
        fork = false; // some planted bugs remember things beside the state
#endif
        if (fork)
            node.Fork(Local(node));
        Stepped(n, node);
        ScheduleWake(n);
        if (node.Pending > 0 && !_syncing[n])
            BeginSync(n);
    }

    /// <summary>A node may serve longer than before, by a proof of what it had sent at an instant of the world.</summary>
    protected bool HasNewProof(int n, out long sentAt)
    {
        long until = ViewOf(Nodes[n]).MayServeUntil;
        sentAt = 0;
        if (until <= _permission[n])
            return false;
        _permission[n] = until;
        sentAt = WorldAt(n, until - Limits.ServeWithoutLeaderMicros);
        Assert.True(sentAt <= Now + 1, "a proof from the future"); // clocks of another pace are rounded
        return true;
    }

    private void ScheduleWake(int n)
    {
        long wake = Nodes[n].Protocol.NextWake;
        if (wake == Instant.Never)
            return;
        long at = Math.Max(Now, WorldAt(n, wake));
        if (at >= _wakeAt[n])
            return;
        _wakeAt[n] = at;
        At(at, () => Awake(n, at));
    }

    private void Awake(int n, long at)
    {
        if (_wakeAt[n] != at)
            return;
        if (_stalledUntil[n] > Now)
        {
            long later = _wakeAt[n] = _stalledUntil[n] + 1; // the inbox first
            At(later, () => Awake(n, later));
            return;
        }
        _wakeAt[n] = Instant.Never;
        var node = Nodes[n];
        if (!node.Up)
            return;
        if (node.Protocol.NextWake <= Local(node).Micros)
            node.Wake(Local(node));
        After(n);
    }

    private void BeginSync(int n)
    {
        var node = Nodes[n];
        _syncing[n] = true;
        int count = Healed ? node.Pending : (int)Chance.Between(1, node.Pending + 1);
        long delay = Chance.Between(100, Healed ? 2_000 : _shape.DiskMicros);
        if (!Healed && Chance.Chance(_shape.DiskStall))
            delay = Chance.Between(50_000, 700_000);
        ulong run = node.Run;
        At(Now + delay, () => EndSync(n, run, count));
    }

    private void EndSync(int n, ulong run, int count)
    {
        var node = Nodes[n];
        if (!node.Up || node.Run != run)
            return;
        if (_stalledUntil[n] > Now)
        {
            At(_stalledUntil[n], () => EndSync(n, run, count));
            return;
        }
        _syncing[n] = false;
        node.Sync(Local(node), count);
        After(n);
    }
}
