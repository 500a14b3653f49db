namespace Quorate.Protocols.Zab;

/// <summary>A leader election message. It is advisory and commits the sender to nothing.</summary>
internal abstract class ElectionMessage : ZabMessage
{
    /// <summary>Gets whether the sender is looking for a leader.</summary>
    public virtual bool FromLooker => false;
}

/// <summary>A voter's election state, as carried by the messages of all three elections.</summary>
/// <param name="State">Whether the sender is looking, following or leading.</param>
/// <param name="Vote">The leader that the sender proposes or, if it is not looking, has found.</param>
/// <param name="Round">The sender's logical clock. Votes of different rounds are not compared.</param>
/// <param name="Epoch">The leader's epoch, or 0 if the sender is looking or does not know it yet.</param>
internal readonly record struct VoterState(ElectionState State, Vote Vote, long Round, ulong Epoch)
{
    /// <summary>Returns the state of a voter that has stopped looking, which is the default value if it knows no leader.</summary>
    public static VoterState Settled(in Vote leader, Electorate? electorate, long round, ulong epoch) =>
        leader.Leader.IsNone
            ? default
            : new(leader.Leader == electorate?.Self ? ElectionState.Leading : ElectionState.Following, leader, round, epoch);
}

/// <summary>The only message of FastLeaderElection (zab.md §3.1).</summary>
internal sealed class Notification(VoterState voterState) : ElectionMessage
{
    public VoterState Word { get; } = voterState;
    public override bool FromLooker => Word.State == ElectionState.Looking;
}

/// <summary>Asks one voter for its vote in LeaderElection (zab.md §3.3).</summary>
internal sealed class VoteQuery(long election) : ElectionMessage
{
    /// <summary>The sender's election number, which lets it ignore replies from an earlier election.</summary>
    public long Election { get; } = election;
    public override bool FromLooker => true;
}

internal sealed class VoteReply(long election, VoterState voterState) : ElectionMessage
{
    public long Election { get; } = election;
    public VoterState Word { get; } = voterState;
}

/// <summary>Requests the challenge for a vote in AuthFastLeaderElection (zab.md §3.4, CREQUEST).</summary>
internal sealed class ChallengeRequest(long tag) : ElectionMessage
{
    /// <summary>The number that the sender assigned to the vote that it wants to send.</summary>
    public long Tag { get; } = tag;
}

/// <summary>Carries a number that the requester returns to prove that it receives at its claimed address.</summary>
internal sealed class Challenge(long tag, ulong number) : ElectionMessage
{
    public long Tag { get; } = tag;
    public ulong Number { get; } = number;
}

/// <summary>Carries a vote together with the receiver's challenge.</summary>
internal sealed class ChallengedVote(long tag, ulong challenge, VoterState voterState) : ElectionMessage
{
    public long Tag { get; } = tag;
    public ulong Challenge { get; } = challenge;
    public VoterState Word { get; } = voterState;
    public override bool FromLooker => Word.State == ElectionState.Looking;
}

/// <summary>Acknowledges a vote and returns the receiver's own state, from which a looking voter can learn of a leader.</summary>
internal sealed class VoteAck(long tag, VoterState voterState) : ElectionMessage
{
    public long Tag { get; } = tag;
    public VoterState Word { get; } = voterState;
}
