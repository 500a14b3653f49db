using Quorate.Protocols.Quorums;

namespace Quorate.Runtime.Health;

/// <summary>Counts how many failures a configuration tolerates, for every way of counting votes.</summary>
internal static class FailureTolerance
{
    /// <summary>Counts how many of the available voters may fail, whichever they are, while the rest can elect and commit.</summary>
    /// <returns>The count, or -1 if the available voters are not a quorum.</returns>
    public static int Of(ClusterConfiguration configuration, Func<ReplicaId, bool> isAvailable)
    {
        ReplicaId[] available = [.. configuration.Members.Where(m => m.Voter && isAvailable(m.Id)).Select(static m => m.Id)];
        if (configuration is { Rule.Kind: QuorumKind.Majority, Outgoing: [] })
            return Math.Max(-1, available.Length - Majorities.Of(configuration.VoterCount));
        int min = available.Length + 1;
        // Weights and zones make some failures worse than others, so every subset is tried. There are at most nine voters.
        for (int failed = 0; failed < 1 << available.Length; failed++)
        {
            if (!Membership.Membership.HasQuorum(configuration, new Remaining(available, failed)))
                min = Math.Min(min, int.PopCount(failed));
        }
        return min - 1;
    }

    private readonly struct Remaining(ReplicaId[] available, int failed) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) =>
            Array.IndexOf(available, voter.Id) is >= 0 and var i && (failed >> i & 1) == 0 ? 1 : 0;
    }
}
