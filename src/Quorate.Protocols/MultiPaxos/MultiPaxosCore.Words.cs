namespace Quorate.Protocols.MultiPaxos;

/// <summary>What an operator is shown, in the words of Paxos.</summary>
internal sealed partial class MultiPaxosCore : ITellingCore
{
    public void Tell(CoreWords words)
    {
        words.Says("promised", "the ballot below which nothing is accepted here, round and owner", S.Promised.ToString());
        words.Is("chosen", "the slot up to which everything is known as chosen", S.Chosen);
        words.Is("accepted", "the slot up to which everything is accepted in that ballot, or chosen", S.AcceptedUpTo);
        words.Is("configuration", "the slot of the configuration that rules, 0 for the formed list", S.Ruling);
        words.Is("log.begin", "the slot that the log begins behind", S.Log.BeginIndex);
        words.Is("log.last", "the last slot of the log", S.Log.Last);
        words.Is("log.durable", "the last slot that survives a crash here", S.DurableIndex);
        if (S.Role != Role.Leader) return;
        words.Is("proposed", "the last slot that was proposed", S.Tip);
        words.Is("round", "the newest round that was begun: what reads and permissions are proven by", S.Round);
        words.Is("round.confirmed", "the newest that a quorum answered", S.Reads.Confirmed);
        foreach (var p in S.Peers)
            words.Is($"accepted.{p.Id.Value}", "the slot up to which that member has durably accepted everything", p.Match);
    }
}
