using Quorate.Protocols.Quorums;
using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>
/// How many voters a member sees, and whether the cluster could lose another one: what an operator asks when one is gone.
/// </summary>
internal static class Attendance
{
    /// <summary>`2 of 3 are there, one more may not fail`; empty before a configuration is known.</summary>
    public static string Of(ClusterConfiguration configuration, ReplicaId self, Mesh mesh)
    {
        int voters = configuration.VoterCount, there = There(configuration, self, mesh);
        if (voters == 0) return "";
        string count = $"{there} of {voters} {(there == 1 ? "is" : "are")} reachable";
        if (!IsEnough(configuration, new Present(mesh, self, ReplicaId.None))) return count + ", which is not a quorum";
        if (there == voters) return count;
        foreach (var m in configuration.Members)
            if (m.Voter && !IsEnough(configuration, new Present(mesh, self, m.Id))) return count + ", another failure would lose the "
                + "quorum";
        return count + ", another failure can be tolerated";
    }

    /// <summary>The same for a line about a peer; null when the configuration does not name it.</summary>
    public static string? With(ReplicaId peer, ClusterConfiguration configuration, ReplicaId self, Mesh mesh) =>
        configuration.Members.Length > 0 && configuration.Find(peer) is null ? null : Of(configuration, self, mesh);

    /// <summary>Voters that this member is linked with, itself among them.</summary>
    public static int There(ClusterConfiguration configuration, ReplicaId self, Mesh mesh)
    {
        int there = 0;
        foreach (var m in configuration.Members)
            if (m.Voter && (m.Id == self || mesh.IsUp(m.Id))) there++;
        return there;
    }

    private static bool IsEnough(ClusterConfiguration configuration, in Present present) =>
        QuorumSystem.Reached(configuration, QuorumPhase.Write, present) >= 1
            && QuorumSystem.Reached(configuration, QuorumPhase.Election, present) >= 1;

    private readonly struct Present(Mesh mesh, ReplicaId self, ReplicaId without) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => voter.Id != without && (voter.Id == self || mesh.IsUp(voter.Id)) ? 1 : 0;
    }
}
