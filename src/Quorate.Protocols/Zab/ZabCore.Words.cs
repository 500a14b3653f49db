namespace Quorate.Protocols.Zab;

/// <summary>What an operator is shown, in the words of ZAB.</summary>
internal sealed partial class ZabCore : ITellingCore
{
    public void Tell(CoreWords words)
    {
        words.Says("phase", "of the epoch: looking, discovery, synchronisation or broadcast", PhaseText());
        words.Says("election", "how a leader is found", _options.Election.ToString().ToLowerInvariant());
        words.Is("accepted.epoch", "no leader of a smaller one is followed", (long)S.Accepted);
        words.Is("current.epoch", "the epoch whose history this log holds", (long)S.Log.LastTerm);
        words.Is("log.begin", "the index that the log begins behind", S.Log.BeginIndex);
        words.Is("log.last", "the last index of the log", S.Log.Last);
        words.Is("log.durable", "the last index that survives a crash here", S.DurableIndex);
        words.Is("configuration", "the index of the configuration in force, 0 for the formed list", S.Latest.Index);
        if (S.Role != Role.Leader) return;
        words.Is("round", "the newest round that was begun: what reads and permissions are proven by", S.Round);
        words.Is("round.confirmed", "the newest that a quorum answered", S.Reads.Confirmed);
        foreach (var p in S.Learners) words.Is($"acknowledged.{p.Id.Value}", "the index up to which that learner has durably acknowledged the history", p.Match);
    }

    private string PhaseText() => S.Phase switch
    {
        ZabPhase.Discovery => "discovery",
        ZabPhase.Synchronisation => "synchronisation",
        ZabPhase.Broadcast => "broadcast",
        _ => "looking",
    };
}
