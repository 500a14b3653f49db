namespace Quorate.Protocols.Broadcast;

/// <summary>Implements Plumtree broadcast as a deterministic core, with one tree per source. Rule numbers refer to README.md.</summary>
internal sealed partial class TreeCore
{
    private readonly TreeOptions _options;
    private readonly TreeState S = new();
    private readonly TreeShadow _shadow = new();
    private TreeOutbox _out = null!; // the outbox of the current step

    public TreeCore(TreeOptions options)
    {
        options.Check();
        _options = options;
    }

    public TreeOptions Options => _options;

    /// <summary>The state, for invariants, tests and the simulator. Callers must not modify it.</summary>
    public TreeState State => S;

    /// <summary>The incarnation in this member's messages. It may have been raised since the start (rule 2).</summary>
    public ulong Incarnation => S.Own.Incarnation;

    /// <summary>The number of messages dropped because they arrived after a later one was delivered.</summary>
    public long Late { get; private set; }

    public void CheckInvariants() => TreeInvariants.CheckLocal(this, _shadow);

    // ---- The inputs

    /// <summary>
    /// Starts the core. The incarnation, source and number permanently identify a message, so the incarnation must exceed that of every
    /// earlier start, even after a disk loss. Wall-clock milliseconds work.
    /// </summary>
    public void Start(Instant now, ReplicaId self, ulong incarnation, TreeOutbox into)
    {
        _out = into;
        S.Now = S.BeganAt = now.Micros;
        S.Self = self;
        Mutants.Swap(Mutant.TreeLifeReused, ref incarnation, 1ul);
        S.Own = new TreeFlow(self, incarnation) { Next = 1 };
        S.Put(S.Own);
    }

    /// <summary>Publishes a message to all other members. The caller must not modify the payload afterward.</summary>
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
            case TreeGossip m:
                OnGossip(from, m);
                break;
            case TreeHave m:
                OnHave(from, m);
                break;
            case TreeGraft m:
                OnGraft(from, m);
                break;
            case TreePrune m:
                OnPrune(from, m);
                break;
        }
    }

    public void Wake(Instant now, TreeOutbox into)
    {
        Enter(now, into);
        Expire();
        if (S.Now >= S.AnnounceAt)
            SendAnnouncements();
        for (int i = S.Lacking.Count - 1; i >= 0; i--)
            if (S.Now >= S.Lacking[i].GraftAt)
                SendGraft(S.Lacking[i]);
    }

    /// <summary>The monotonic time of the next deadline in microseconds, or Never if nothing is retained, missing or unannounced.</summary>
    public long NextWake
    {
        get
        {
            long earliest = S.AnnounceAt;
            foreach (var flow in S.Lacking)
                earliest = Math.Min(earliest, flow.GraftAt);
            // Wake up late so that messages expire in batches.
            return S.Order.Count == 0 ? earliest : Math.Min(earliest, OldestAt + _options.KeepMicros * 5 / 4);
        }
    }

    private void Enter(Instant now, TreeOutbox into)
    {
        _out = into;
        S.Now = Math.Max(S.Now, now.Micros);
    }

    private void Send(ReplicaId to, TreeMessage message) => _out.Messages.Add(new TreeSend(to, message));
}
