namespace Quorate.Protocols.Raft;

/// <summary>What an operator is shown, in Raft's own words.</summary>
internal sealed partial class RaftCore : ITellingCore
{
    public void Tell(CoreWords words)
    {
        words.Is("term", "the present term", (long)S.Term);
        words.Is("voted.for", "whom this member voted for in it, 0 for nobody", S.VotedFor == RaftState.NobodyAtAll ? 0 : S.VotedFor.Value);
        words.Is("log.begin", "the index that the log begins behind", S.Log.BeginIndex);
        words.Is("log.last", "the last index of the log", S.Log.Last);
        words.Is("log.durable", "the last index that survives a crash here", S.DurableIndex);
        if (S.Role != Role.Leader) return;
        words.Is("round", "the newest round that was begun: what reads and permissions are proven by", S.Round);
        words.Is("round.confirmed", "the newest that a quorum answered", S.Reads.Confirmed);
        foreach (var p in S.Peers) words.Is($"match.{p.Id.Value}", "the index up to which that member holds the log for certain", p.Match);
    }
}
