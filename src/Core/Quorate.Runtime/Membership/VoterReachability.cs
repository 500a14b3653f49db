using Quorate.Protocols.Quorums;
using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>Describes for operators how many voters are reachable, and whether the cluster can tolerate another failure.</summary>
internal static class VoterReachability
{
    /// <summary>Returns a text such as "3 of 3 are reachable", or an empty string if no configuration is known.</summary>
    public static string Of(ClusterConfiguration configuration, ReplicaId self, Mesh mesh)
    {
        int voters = configuration.VoterCount;
        int there = CountReachable(configuration, self, mesh);
        if (voters == 0)
            return "";
        string count = $"{there} of {voters} {(there == 1 ? "is" : "are")} reachable";
        if (!Membership.HasQuorum(configuration, new Present(mesh, self, ReplicaId.None)))
            return count + ", which is not a quorum";
        if (there == voters)
            return count;
        foreach (var m in configuration.Members)
            if (m.Voter && !Membership.HasQuorum(configuration, new Present(mesh, self, m.Id)))
                return count + ", another failure would lose the quorum";
        return count + ", another failure can be tolerated";
    }

    /// <summary>
    /// Returns the text for a log line about a peer, or <see langword="null"/> if the configuration does not list the peer.
    /// </summary>
    public static string? With(ReplicaId peer, ClusterConfiguration configuration, ReplicaId self, Mesh mesh) =>
        configuration.Members.Length > 0 && configuration.Find(peer) is null ? null : Of(configuration, self, mesh);

    /// <summary>Determines whether the linked voters that have their data are a quorum.</summary>
    public static bool HasQuorum(PeerView peers) =>
        Health.FailureTolerance.Of(peers.KnownConfiguration, id => peers.KnownConfiguration.IsVoter(id, peers.DirectoryOf(id))) >= 0;

    /// <summary>Counts the linked voters, including this member.</summary>
    public static int CountReachable(ClusterConfiguration configuration, ReplicaId self, Mesh mesh)
    {
        int there = 0;
        foreach (var m in configuration.Members)
            if (m.Voter && (m.Id == self || mesh.IsUp(m.Id)))
                there++;
        return there;
    }

    private readonly struct Present(Mesh mesh, ReplicaId self, ReplicaId without) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => voter.Id != without && (voter.Id == self || mesh.IsUp(voter.Id)) ? 1 : 0;
    }
}
