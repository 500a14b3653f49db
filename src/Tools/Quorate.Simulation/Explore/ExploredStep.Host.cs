namespace Quorate.Simulation.Explore;

/// <summary>A minimal host that feeds inputs to a core and processes its outbox.</summary>
internal sealed partial class ExploredStep
{
    private ExploredNode? _stepped;
    private ExploredSnapshot? _arrived;

    private void Do(ExploredNode node, ExplorerAction action, InFlightMessage? message)
    {
        switch (action.Kind)
        {
            case StepKind.Deliver or StepKind.Double:
                Hand(node, message!);
                if (message!.Kind == 0)
                    break;
                foreach (var other in _together)
                    Hand(node, other);
                protocol.Came(node, message.Message, this);
                break;
            case StepKind.Sync:
                Sync(node);
                break;
            case StepKind.Snapshot:
                node.Making = new ExploredSnapshot(
                    new SnapshotIdentity(node.Applied, node.Memory.TermOf(node.Applied), 0),
                    node.AppliedConfiguration
                );
                break;
            case StepKind.Store:
                var made = node.Making!;
                node.Making = null;
                if (made.Identity.Index <= (node.Snap?.Identity.Index ?? 0))
                    break;
                node.Snap = made;
                if (made.Identity.Index > (node.DiskSnap?.Identity.Index ?? 0))
                    node.DiskSnap = made;
                Receive(node, Sender.Host, new SnapshotStored(made.Identity));
                break;
            default:
                protocol.Do(node, action, this);
                break;
        }
    }

    private void Hand(ExploredNode node, InFlightMessage message)
    {
        _arrived = message.Body;
        var body = _arrived is null ? default : new BodyHandle(_arrived.Identity, 0, 0);
        Receive(node, new Sender(message.From, message.From.Value, 1), protocol.Codec.Decode(message.Bytes, _chunks, body)!);
        _arrived = null;
    }

    private void Sync(ExploredNode node)
    {
        var written = node.Pending[0];
        node.CompleteOldest();
        protocol.Survived(written, _events);
        Release(node);
        node.Core.Durable(Time(node), node.Durable, _outbox);
        Process(node);
    }

    /// <summary>Completes pending writes and messages to self, if the protocol <see cref="ExploredProtocol.IsAtOnce"/>.</summary>
    private void Settle(ExploredNode node)
    {
        while (protocol.IsAtOnce && (node.Pending.Length > 0 || _own.Count > 0))
            if (node.Pending.Length > 0)
                Sync(node);
            else
                Hand(node, _own.Dequeue());
    }

    public static Instant Time(ExploredNode node) => new(node.Now, 0);

    public void Receive(ExploredNode node, Sender from, ProtocolMessage message)
    {
        node.Core.Receive(Time(node), from, message, _outbox);
        Process(node);
    }

    public void Propose(ExploredNode node, Proposal proposal)
    {
        node.Core.Propose(Time(node), [proposal], _outbox);
        Process(node);
    }

    public void Wake(ExploredNode node)
    {
        node.Core.Wake(Time(node), _outbox);
        Process(node);
    }

    // ---- Crash and start

    private ExploredNode Restarted(ExploredNode old, int survive)
    {
        var (disk, promise, records, snapshot) = (old.Disk, old.DiskPromise, old.DiskRecords, old.DiskSnap);
        for (int i = 0; i < survive; i++)
        {
            var w = old.Pending[i];
            disk = disk.Write(w);
            promise = w.After(promise);
            records = w.After(records);
            snapshot = w.After(snapshot);
            protocol.Survived(w, _events);
        }
        disk = disk.Under(snapshot, protocol.EntriesAreVotes);
        return new ExploredNode
        {
            Protocol = old.Protocol,
            Core = old.Protocol.CreateCore(),
            Id = old.Id,
            Run = old.Run + 1,
            Now = old.Now,
            Memory = disk,
            Disk = disk,
            DiskPromise = promise,
            DiskRecords = records,
            Snap = snapshot,
            DiskSnap = snapshot,
        };
    }

    private void Start(ExploredNode node)
    {
        _outbox.LastTicket = default;
        var configurations = new List<ConfigurationAt>(protocol.FormedOf(node.Id));
        if (node.Snap is { } snapshot)
            configurations = [.. configurations.Where(c => c.Index > snapshot.Configuration.Index).Prepend(snapshot.Configuration)];
        node.Applied = node.Snap?.Identity.Index ?? 0;
        if (configurations.Count > 0)
            node.AppliedConfiguration = configurations[^1];
        for (long i = node.Disk.Begin + 1; i <= node.Disk.Last; i++)
            if (ConfigurationOf(node.Disk[i], i) is { } c && c.Index > node.AppliedConfiguration.Index)
                configurations.Add(c);
        _events.Add(new Event(EventKind.Started, node.Applied));
        node.Core.Start(
            Time(node),
            new Recovered
            {
                Self = node.Id,
                Directory = node.Id.Value,
                Run = node.Run,
                Seed = 1,
                Promise = node.DiskPromise,
                Log = node.Disk.Map,
                Configurations = configurations,
                Snapshot = node.Snap?.Identity ?? default,
                Records = protocol.RecordsOf(node),
            },
            _outbox
        );
        Process(node);
        protocol.Begun(node, this);
    }

    private static ConfigurationAt? ConfigurationOf(in Slot slot, long index) =>
        slot.Entry.Kind == EntryKind.Configuration && ClusterConfiguration.Decode(slot.Entry.Payload.Span) is { } c
            ? new ConfigurationAt(index, c)
            : null;

    // ---- Outbox processing

    private void Process(ExploredNode node)
    {
        long delivered = 0;
        List<ReplicaId>? undelivered = null;
        foreach (ref readonly var v in _outbox.Actions)
        {
            protocol.See(node, v, _events);
            switch (v.Kind)
            {
                case OutboxActionKind.Persist:
                    Persist(node, v);
                    break;
                case OutboxActionKind.Send:
                    if (!Send(node, v))
                        (undelivered ??= []).Add(v.To);
                    break;
                case OutboxActionKind.Ask:
                    if (protocol.Query(v.Result) is { } query)
                        Send(node, query);
                    break;
                case OutboxActionKind.Deliver:
                    Deliver(node, v.First, v.Last);
                    delivered = v.Last;
                    break;
                case OutboxActionKind.Install:
                    Install(node, _arrived!);
                    delivered = node.Applied;
                    break;
                case OutboxActionKind.Answer:
                    long answered = v.Proposal;
                    node.Reads = Array.FindAll(node.Reads, r => r.Proposal != answered);
                    break;
            }
        }
        _outbox.Clear();
        node.LastTicket = _outbox.LastTicket;
        node.Core.CheckInvariants();
        protocol.Stepped(_stepped, node, _events);
        if (delivered > 0)
            Receive(node, Sender.Host, new Applied(delivered));
        foreach (var to in undelivered ?? [])
            Receive(node, Sender.Host, new Undelivered(to));
    }

    private void Persist(ExploredNode node, in OutboxAction v)
    {
        Slot[] entries = v.EntryCount == 0 ? [] : new Slot[v.EntryCount];
        for (int i = 0; i < entries.Length; i++)
            entries[i] = new Slot(v.Term, _outbox.EntriesOf(v)[i]);
        var write = new ExploredWrite(
            v.Ticket,
            v.Persist,
            v.Promise,
            v.First,
            v.Last,
            v.Term,
            entries,
            v.Persist == PersistKind.Switch ? _arrived : null,
            v.KeepTail
        );
        node.Memory = node.Memory.Write(write);
        node.Pending = [.. node.Pending, write];
        if (v.Persist == PersistKind.Record)
            return;
        var log = v.Persist == PersistKind.Stage ? node.Memory.Staged : node.Memory;
        for (int i = 0; i < entries.Length; i++)
        {
            long index = v.First + i;
            _events.Add(new Event(EventKind.Appended, index, v.Term, log!.TermOf(index - 1), entries[i].Entry));
        }
        if (v.Persist != PersistKind.Stamp)
            return;
        for (long index = v.First; index <= v.Last; index++)
            _events.Add(new Event(EventKind.Appended, index, v.Term, node.Memory.TermOf(index - 1), node.Memory[index].Entry));
    }

    /// <summary>Returns false if the message cannot be encoded, which the core must be told.</summary>
    private bool Send(ExploredNode node, in OutboxAction v)
    {
        if (protocol.Sent(node, v.Message!) is not { } message)
            return true;
        if (Encoded(node, v.To, message) is not { } flying)
            return false;
        if (v.Ticket <= node.Durable)
            Leave(flying);
        else
            node.Held = [.. node.Held, new GatedMessage(flying, v.Ticket)];
        return true;
    }

    private void Release(ExploredNode node)
    {
        foreach (var h in node.Held)
            if (h.After <= node.Durable)
                Leave(h.Flying);
        node.Held = Array.FindAll(node.Held, h => h.After > node.Durable);
    }

    /// <summary>Encodes a message with the real codec. Returns null if its entries were compacted or its snapshot was replaced.</summary>
    private InFlightMessage? Encoded(ExploredNode node, ReplicaId to, ProtocolMessage message)
    {
        ExploredSnapshot? body = null;
        if (message is BodyMessage m)
        {
            if (node.Snap is null || node.Snap.Identity != m.Body.Snapshot)
                return null;
            body = node.Snap;
        }
        _bytes.Clear();
        if (protocol.Codec.Encode(message, node, _bytes) != EntryRead.Here)
            return null;
        return new InFlightMessage(
            node.Id,
            to,
            message,
            _bytes.Written.ToArray(),
            body,
            protocol.FingerprintOf(node, message, _bytes.Written)
        )
        {
            Kind = protocol.KindOf(message),
        };
    }

    private void Leave(InFlightMessage message)
    {
        if (protocol.IsAtOnce && message.To == message.From)
        {
            _own.Enqueue(message);
            return;
        }
        _left.Add(message);
        _events.Add(new Event(EventKind.Left));
    }

    private void Deliver(ExploredNode node, long first, long last)
    {
        for (long i = first; i <= last; i++)
        {
            var slot = node.Memory[i];
            _events.Add(new Event(EventKind.Delivered, i, slot.Term, protocol.TermOf(node), slot.Entry));
            if (ConfigurationOf(slot, i) is { } c)
                node.AppliedConfiguration = c;
        }
        node.Applied = last;
    }

    private void Install(ExploredNode node, ExploredSnapshot snapshot)
    {
        node.Snap = snapshot;
        node.Making = null;
        node.Applied = snapshot.Identity.Index;
        node.AppliedConfiguration = snapshot.Configuration;
        _events.Add(new Event(EventKind.Installed, snapshot.Identity.Index, snapshot.Identity.Term));
    }

    /// <summary>Starts a read that must see everything up to <paramref name="fresh"/>, which its client may already know.</summary>
    public void Ask(ExploredNode node, long fresh, Func<long, Proposal> read)
    {
        long id = ++node.LastProposal;
        node.Reads = [.. node.Reads, new WaitingRead(id, fresh)];
        Propose(node, read(id));
    }
}
