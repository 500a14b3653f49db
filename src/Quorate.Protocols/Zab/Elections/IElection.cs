namespace Quorate.Protocols.Zab;

/// <summary>The ZooKeeper election algorithm of a group. All members must use the same one.</summary>
internal enum ElectionKind : byte
{
    /// <summary>FastLeaderElection: votes are pushed when they change.</summary>
    Fast,

    /// <summary>LeaderElection: votes are asked for, voter by voter, round by round.</summary>
    Leader,

    /// <summary>AuthFastLeaderElection: votes are pushed, acknowledged one by one, and believed only from who answered a challenge.</summary>
    Auth,
}

/// <summary>
/// A leader oracle (DSN'11, phase 0). It is advisory and persists nothing: a wrong result costs time but never safety, because only ACK-E
/// promises an epoch. A connected quorum agrees on the voter with the most recent history, and later voters join without disruption. Like a
/// core, it is deterministic and is given the time. Each step returns the vote it decided on, if any.
/// </summary>
internal interface IElection
{
    /// <summary>A new round. <paramref name="own"/> is what this member proposes of itself; <see cref="Vote.None"/> when it does not stand (an observer, a member that is marked or about to stop).</summary>
    Vote StartLooking(long now, in Vote own, Electorate electorate, Outbox outbox);

    Vote Receive(long now, in Sender from, ElectionMessage message, Outbox outbox);

    Vote Wake(long now, Outbox outbox);

    /// <summary>A leader was found, by this election or by its own call: lookers are answered with it from now on. The epoch is 0 until it is known.</summary>
    void OnLeaderFound(ReplicaId leader, ulong epoch, in LogEnd end);

    /// <summary>The link to a voter is new: what was said last may be lost, and is said again.</summary>
    void OnLinkUp(ReplicaId peer, Outbox outbox);

    /// <summary>Whom it would name now, though no quorum does; none when it does not look.</summary>
    Vote CurrentVote { get; }

    long NextWake { get; }

    IElection Copy();

    void AddTo(ref Fingerprint print);
}

/// <summary>The state that a voter reports to a looking voter.</summary>
internal enum ElectionState : byte { Looking, Following, Leading }

/// <summary>A proposed leader and the end of its log. A voter that cannot lead and knows of no candidate proposes none.</summary>
internal readonly record struct Vote(ReplicaId Leader, LogEnd End)
{
    public static Vote None => default;

    /// <summary>(current epoch, last index, id), greater first. Never the last zxid alone, never the accepted epoch (zab.md §1.1).</summary>
    public bool Outranks(in Vote other)
    {
#if MUTANTS
        if (Mutants.On(Mutant.ZabRankedByLength) && !Leader.IsNone && !other.Leader.IsNone) return End.Index != other.End.Index ? End.Index > other.End.Index : Leader > other.Leader;
#endif
        if (Leader.IsNone || other.Leader.IsNone) return !Leader.IsNone && other.Leader.IsNone;
        return End != other.End ? other.End.IsBehind(End) : Leader > other.Leader;
    }
}
