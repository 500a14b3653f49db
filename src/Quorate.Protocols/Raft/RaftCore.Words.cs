namespace Quorate.Protocols.Raft;

/// <summary>Reports Raft's metrics.</summary>
internal sealed partial class RaftCore : ITellingCore
{
    public void Tell(CoreWords words)
    {
        words.Is("term", "the current term", (long)S.Term);
        words.Is("voted.for", "the member that this one voted for in the current term, or 0",
            S.VotedFor == RaftState.NobodyAtAll ? 0 : S.VotedFor.Value);
        words.Is("log.begin", "the index just before the first log entry", S.Log.BeginIndex);
        words.Is("log.last", "the last index of the log", S.Log.Last);
        words.Is("log.durable", "the last index that is durable on this member", S.DurableIndex);
        if (S.Role != Role.Leader) return;
        words.Is("round", "the latest heartbeat round that the leader started", S.Round);
        words.Is("round.confirmed", "the latest round that a quorum acknowledged", S.Reads.Confirmed);
        foreach (var p in S.Peers) words.Is($"match.{p.Id.Value}", "the last index that this peer has acknowledged", p.Match);
    }
}
