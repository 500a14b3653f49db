namespace Quorate.Protocols.Tests.Seeded;

/// <summary>
/// A seeded world of real cores: a network that loses, delays, doubles and reorders, cuts both ways and one way, so that not everybody hears everybody; disks that are slow and lose what was not synced; stopped processes, lying hints. One thread, virtual time; the same seed gives the same trace.
/// What is promised about all members is checked at every step; at the end everything heals and progress is demanded.
/// </summary>
internal abstract class TotemWorld<TNode> : ILogEnvironment
    where TNode : LogNode
{
    private readonly PriorityQueue<Action, (long At, long Order)> _events = new();
    private readonly ByteWriter _bytes = new();
    private readonly long[] _offset,
        _stalledUntil,
        _stalledSince,
        _wakeAt;
    private readonly bool[] _syncing;
    private readonly bool[,] _cut;
    private long _order;

    protected TotemWorld(ulong seed, Weather weather)
    {
        Weather = weather;
        Chance = new Prng(seed);
        int count = weather.Members + weather.Spares;
        _offset = new long[count];
        _stalledUntil = new long[count];
        _stalledSince = new long[count];
        _wakeAt = new long[count];
        Array.Fill(_wakeAt, Instant.Never);
        _syncing = new bool[count];
        _cut = new bool[count, count];
    }

    protected Weather Weather { get; }
    protected Prng Chance;
    protected long Now { get; private set; }
    protected bool Healed { get; private set; }
    protected TNode[] Nodes { get; set; } = [];
    protected abstract IProtocolCodec Codec { get; }

    /// <summary>A print of everything that left anybody.</summary>
    public Fingerprint Trace;

    public int Steps { get; private set; }

    /// <summary>Lines of what happened, for whoever looks into a seed.</summary>
    public Action<string>? Log { get; init; }

    protected void Begin()
    {
        for (int i = 0; i < Nodes.Length; i++)
        {
            _offset[i] = Chance.Below(1_000_000_000);
            int n = i;
            At(Chance.Below(50_000), () => Restart(n));
        }
    }

    // ---- Phases

    protected void RunChaos()
    {
        At(Weather.FaultMicros, NextFault);
        At(Weather.ProposeMicros, NextRequest);
        RunUntil(Weather.ChaosMicros);
    }

    protected void Heal()
    {
        Say("*** healed");
        Healed = true;
        Array.Clear(_cut);
        for (int i = 0; i < Nodes.Length; i++)
        {
            _stalledUntil[i] = Math.Min(_stalledUntil[i], Now);
            if (!Nodes[i].Up)
                Restart(i);
        }
        bool links = Chance.Chance(0.5); // progress must not hang on them: what was lost on a link that stayed has no other sign
        for (int i = 0; i < Nodes.Length && links; i++)
        for (int j = 0; j < Nodes.Length; j++)
            if (i != j)
                LinkUp(i, j);
    }

    protected void RunUntil(long end)
    {
        while (_events.TryPeek(out var action, out var key) && key.At <= end)
        {
            _events.Dequeue();
            Now = key.At;
            if (++Steps > 1_000_000)
                throw new InvariantException("Progress", $"livelock at {Now} micros");
            action();
        }
        Now = end;
    }

    // ---- Faults

    private void NextFault()
    {
        if (Healed)
            return;
        At(Now + Chance.Between(Weather.FaultMicros / 4, Weather.FaultMicros * 2), NextFault);
        int n = (int)Chance.Below(Nodes.Length);
        switch (Chance.Below(12))
        {
            case 0 or 1 or 2:
                Crash(n);
                break;
            case 3:
                Stall(n, Chance.Between(20_000, 600_000));
                break;
            case 4:
                Say($"*** cut off {Nodes[n].Id}");
                for (int i = 0; i < Nodes.Length; i++)
                    _cut[n, i] = _cut[i, n] = true;
                break;
            case 5:
                Cut(n, (int)Chance.Below(Nodes.Length), oneWay: true);
                break;
            case 6:
                Cut(n, (int)Chance.Below(Nodes.Length), oneWay: false);
                break;
            case 7:
                Split();
                break;
            case 8 or 9:
                Say("*** links work");
                Array.Clear(_cut);
                break;
            case 10 when Weather.FalseHints:
                Hear(n, new LinkDown(Other(n)));
                break;
            case 11 when Weather.FalseHints:
                Hear(n, new Undelivered(Other(n)));
                break;
            default:
                MoreFaults(n);
                break;
        }
    }

    /// <summary>What only some worlds have.</summary>
    protected virtual void MoreFaults(int n) { }

    private void Cut(int a, int b, bool oneWay)
    {
        Say($"*** cut {Nodes[a].Id}->{Nodes[b].Id}{(oneWay ? "" : " and back")}");
        _cut[a, b] = true;
        if (!oneWay)
            _cut[b, a] = true;
    }

    private void Split()
    {
        ulong side = Chance.Next();
        Say($"*** split by {side & 31:b}");
        for (int i = 0; i < Nodes.Length; i++)
        for (int j = 0; j < Nodes.Length; j++)
            _cut[i, j] = ((side >> i) & 1) != ((side >> j) & 1);
    }

    protected void Crash(int n)
    {
        var node = Nodes[n];
        if (!node.Up)
            return;
        Say($"*** {node.Id} crashes");
        node.Crash((int)Chance.Below(node.Pending + 1));
        _wakeAt[n] = Instant.Never;
        for (int i = 0; i < Nodes.Length; i++)
        {
            int other = i;
            if (i != n && Chance.Chance(HintChance))
                At(Now + Chance.Below(5_000), () => Hear(other, new LinkDown(node.Id)));
        }
        Crashed(node);
        At(Now + Chance.Below(400_000), () =>
        {
            if (ComesBack(n))
                Restart(n);
        });
    }

    /// <summary>That a member hears of the reset links of one that crashed.</summary>
    protected virtual double HintChance => 0.8;

    protected virtual bool ComesBack(int n) => true;

    /// <summary>What becomes of its disk.</summary>
    protected virtual void Crashed(TNode node) { }

    protected void Restart(int n)
    {
        var node = Nodes[n];
        if (node.Up)
            return;
        Say($"*** {node.Id} starts");
        _syncing[n] = false;
        _stalledUntil[n] = 0;
        node.Start(Local(node), Chance.Next());
        After(n);
        for (int i = 0; i < Nodes.Length; i++)
            if (i != n)
            {
                LinkUp(i, n);
                LinkUp(n, i);
            }
    }

    private void LinkUp(int at, int peer)
    {
        var node = Nodes[peer];
        if (node.Up && !_cut[peer, at])
            At(Now + Chance.Below(3_000), () =>
            {
                if (node.Up)
                    Hear(at, new LinkUp(node.Id, node.Directory, node.Run));
            });
    }

    protected void Stall(int n, long micros)
    {
        Say($"*** {Nodes[n].Id} stands still for {micros / 1000} ms");
        _stalledSince[n] = Now;
        _stalledUntil[n] = Now + micros;
    }

    // ---- Requests

    private void NextRequest()
    {
        if (Healed)
            return;
        At(Now + Chance.Between(1, Weather.ProposeMicros * 2), NextRequest);
        ProposeSomething();
    }

    protected abstract void ProposeSomething();

    protected bool Propose(int n, params Proposal[] proposals)
    {
        var node = Nodes[n];
        if (!node.Up || _stalledUntil[n] > Now)
            return false;
        node.Propose(Local(node), proposals);
        After(n);
        return true;
    }

    // ---- What nodes do

    public virtual void Answered(LogNode node, in OutboxAction answer) { }

    public virtual void Noted(LogNode node, in OutboxAction note)
    {
        if (Log is not null)
            Say($"{node.Id} notes {note.Text} {note.A} {note.B}");
    }

    public abstract ConfigurationAt SnapshotConfiguration(in SnapshotIdentity snapshot);

    protected abstract void Leaves(TNode from, ReplicaId to, ProtocolMessage message);

    protected virtual string Tell(ProtocolMessage message) => message.GetType().Name;

    public void Send(LogNode from, ReplicaId to, ProtocolMessage message)
    {
        Leaves((TNode)from, to, message);
        if (Log is not null)
            Say($"{from.Id}->{to} {Tell(message)}");
        _bytes.Clear();
        if (Codec.Encode(message, from.Memory, _bytes) != EntryRead.Here)
        {
            HearLater(from, new Undelivered(to));
            return;
        }
        Trace.Add(_bytes.Written);
        Trace.Add((ulong)to.Value);
        int n = from.Id.Value - 1,
            target = to.Value - 1;
        if (_cut[n, target] || (!Healed && Chance.Chance(Weather.Loss)))
        {
            if (message is BodyMessage || Chance.Chance(0.1))
                HearLater(from, new Undelivered(to));
            return;
        }
        var bytes = _bytes.Written.ToArray();
        var body = message is BodyMessage b ? b.Body with { Token = 1 } : default;
        var sender = new Sender(from.Id, from.Directory, (long)from.Run);
        Travel(target, bytes, body, sender);
        if (!Healed && message is not BodyMessage && Chance.Chance(Weather.Duplicate))
            Travel(target, bytes, body, sender);
    }

    private void Travel(int target, byte[] bytes, BodyHandle body, Sender sender)
    {
        long delay = Chance.Between(30, Weather.DelayMicros);
        if (!Healed && Chance.Chance(Weather.Straggle))
            delay = Chance.Between(3_000, 400_000);
        At(Now + delay, () => Arrive(target, bytes, body, sender));
    }

    private void Arrive(int target, byte[] bytes, BodyHandle body, Sender sender)
    {
        var node = Nodes[target];
        if (!node.Up)
        {
            if (body.Token != 0)
                HearLater(Nodes[sender.Id.Value - 1], new Undelivered(node.Id));
            return;
        }
        if (_stalledUntil[target] > Now)
        {
            bool old = _stalledUntil[target] - _stalledSince[target] > Limits.MaxCountedGapMicros;
            ulong run = node.Run;
            At(_stalledUntil[target], () =>
            {
                if (node.Run == run)
                    Arrive(target, bytes, body, sender with { Old = old });
            });
            return;
        }
        var message = Codec.Decode(bytes, node.Chunks, body) ?? throw new InvalidOperationException("what was encoded cannot be decoded");
        node.Receive(Local(node), sender, message);
        After(target);
    }

    private void HearLater(LogNode node, HostMessage message) => At(Now + Chance.Below(2_000), () => Hear(node.Id.Value - 1, message));

    protected void Hear(int n, HostMessage message)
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
        if (!StillTrue(node, message))
            return;
        node.Receive(Local(node), Sender.Host, message);
        After(n);
    }

    protected virtual bool StillTrue(TNode node, HostMessage message) => true;

    /// <summary>After each step: timers and the disk; and now and then a fork takes the place of its original.</summary>
    protected virtual void After(int n)
    {
        var node = Nodes[n];
        if (Chance.Chance(0.01))
            node.Fork(Local(node));
        ScheduleWake(n);
        if (node.Pending > 0 && !_syncing[n])
            BeginSync(n);
    }

    private void ScheduleWake(int n)
    {
        long wake = Nodes[n].Protocol.NextWake;
        if (wake == Instant.Never || wake - _offset[n] >= _wakeAt[n])
            return;
        long at = Math.Max(Now, wake - _offset[n]);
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
        long delay = Chance.Between(100, Healed ? 2_000 : Weather.DiskMicros);
        if (!Healed && Chance.Chance(Weather.DiskStall))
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

    protected ReplicaId Other(int n) => Nodes[(n + 1 + (int)Chance.Below(Math.Max(1, Nodes.Length - 1))) % Nodes.Length].Id;

    protected Instant Local(TNode node) => new(Now + _offset[node.Id.Value - 1], 0);

    protected void At(long at, Action action) => _events.Enqueue(action, (at, _order++));

    protected void Say(string line) => Log?.Invoke($"{Now / 1000.0:0.000} {line}");
}
