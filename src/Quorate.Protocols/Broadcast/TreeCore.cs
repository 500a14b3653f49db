namespace Quorate.Protocols.Broadcast;

/// <summary>
/// Broadcasts messages to all members using Plumtree, with one tree per source. The core is deterministic. Rule numbers refer to README.md.
/// </summary>
internal sealed partial class TreeCore
{
    private readonly TreeOptions _options;
    private readonly TreeState S = new();
    private readonly TreeShadow _shadow = new();
    private TreeOutbox _out = null!; // of the step under way

    public TreeCore(TreeOptions options)
    {
        options.Check();
        _options = options;
    }

    public TreeOptions Options => _options;

    /// <summary>For invariants, tests and the simulator: to be read, never written.</summary>
    public TreeState State => S;

    /// <summary>Its messages have this name. It may have been raised above that of the start (rule 2).</summary>
    public ulong Incarnation => S.Own.Incarnation;

    /// <summary>Messages that came too late to be delivered: a later one was there already.</summary>
    public long Late { get; private set; }

    public void CheckInvariants() => TreeInvariants.CheckLocal(this, _shadow);

    // ---- The inputs

    /// <param name="now">When.</param>
    /// <param name="self">This member.</param>
    /// <param name="life">
    /// Above that of any earlier start of this member, also over lost disks: the wall clock's milliseconds will do. It names messages
    /// (source, life, number) once and for ever.
    /// </param>
    /// <param name="into">Takes what the step wants.</param>
    public void Start(Instant now, ReplicaId self, ulong life, TreeOutbox into)
    {
        _out = into;
        S.Now = S.BeganAt = now.Micros;
        S.Self = self;
        Mutants.Swap(Mutant.TreeLifeReused, ref life, 1ul);
        S.Own = new TreeFlow(self, life) { Next = 1 };
        S.Put(S.Own);
    }

    /// <summary>To all other members. Nobody may change the payload's bytes afterwards.</summary>
    public void Publish(Instant now, ReadOnlyMemory<byte> payload, TreeOutbox into)
    {
        Enter(now, into);
        var message = new TreeGossip(S.Self, S.Own.Incarnation, S.Own.Next++, S.Own.Reach, payload);
        RetainAndForward(S.Own, new TreePacket(message, S.Self, S.Now));
    }

    public void Receive(Instant now, ReplicaId from, TreeMessage message, TreeOutbox into)
    {
        Enter(now, into);
        switch (message)
        {
            case TreeGossip m: OnGossip(from, m); break;
            case TreeHave m: OnHave(from, m); break;
            case TreeGraft m: OnGraft(from, m); break;
            case TreePrune m: OnPrune(from, m); break;
        }
    }

    public void Wake(Instant now, TreeOutbox into)
    {
        Enter(now, into);
        Expire();
        if (S.Now >= S.AnnounceAt) SendAnnouncements();
        for (int i = S.Lacking.Count - 1; i >= 0; i--)
            if (S.Now >= S.Lacking[i].GraftAt) SendGraft(S.Lacking[i]);
    }

    /// <summary>Monotone micros of the next deadline. Never: nothing is kept, missing or to be told.</summary>
    public long NextWake
    {
        get
        {
            long earliest = S.AnnounceAt;
            foreach (var flow in S.Lacking) earliest = Math.Min(earliest, flow.GraftAt);
            return S.Order.Count == 0 ? earliest : Math.Min(earliest, OldestAt + _options.KeepMicros * 5 / 4); // many at once
        }
    }

    private void Enter(Instant now, TreeOutbox into)
    {
        _out = into;
        S.Now = Math.Max(S.Now, now.Micros);
    }

    private void Send(ReplicaId to, TreeMessage message) => _out.Messages.Add(new TreeSend(to, message));
}
