namespace Quorate.Protocols.Zab;

/// <summary>The ZooKeeper election algorithm of a group. All members must use the same one.</summary>
internal enum ElectionKind : byte
{
    /// <summary>FastLeaderElection: each voter broadcasts its vote when it changes.</summary>
    Fast,

    /// <summary>LeaderElection: a looking voter polls the voters one at a time, in rounds.</summary>
    Leader,

    /// <summary>AuthFastLeaderElection: votes are broadcast, acknowledged individually, and trusted only with a valid challenge.</summary>
    Auth,
}

/// <summary>
/// A leader oracle (DSN'11, phase 0). It is advisory and persists nothing: a wrong result costs time but never safety, because only ACK-E
/// promises an epoch. A connected quorum agrees on the voter with the most recent history, and later voters join without disruption. Like a
/// core, it is deterministic and is given the time. Each step returns the vote it decided on, if any.
/// </summary>
internal interface IElection
{
    /// <summary>
    /// Starts a new round. <paramref name="own"/> is the member's vote for itself, or <see cref="Vote.None"/> if it cannot lead because it
    /// is an observer, has damaged entries or is shutting down.
    /// </summary>
    Vote StartLooking(long now, in Vote own, Electorate electorate, Outbox outbox);

    Vote Receive(long now, in Sender from, ElectionMessage message, Outbox outbox);

    Vote Wake(long now, Outbox outbox);

    /// <summary>Records an elected or self-announced leader, to report to looking voters. The epoch is 0 until it is known.</summary>
    void OnLeaderFound(ReplicaId leader, ulong epoch, in LogEnd end);

    /// <summary>Resends the last message to a voter that reconnected, because it may have been lost.</summary>
    void OnLinkUp(ReplicaId peer, Outbox outbox);

    /// <summary>Gets the current vote, even if no quorum shares it, or none if the member is not looking.</summary>
    Vote CurrentVote { get; }

    long NextWake { get; }

    IElection Copy();

    void AddTo(ref Fingerprint print);
}

/// <summary>The state that a voter reports to a looking voter.</summary>
internal enum ElectionState : byte
{
    Looking,
    Following,
    Leading,
}

/// <summary>A proposed leader and the end of its log. A voter that cannot lead and knows of no candidate proposes none.</summary>
internal readonly record struct Vote(ReplicaId Leader, LogEnd End)
{
    public static Vote None => default;

    /// <summary>Compares (current epoch, last index, id), never the last zxid alone or the accepted epoch (zab.md §1.1).</summary>
    public bool Outranks(in Vote other)
    {
        if (Leader.IsNone || other.Leader.IsNone)
            return !Leader.IsNone && other.Leader.IsNone;
        bool outranks = End != other.End ? other.End.IsBehind(End) : Leader > other.Leader;
        Mutants.Swap(
            Mutant.ZabRankedByLength,
            ref outranks,
            (End.Index, Leader.Value).CompareTo((other.End.Index, other.Leader.Value)) > 0
        );
        return outranks;
    }
}
