namespace Quorate.Interop.Tests.Support;

/// <summary>Chooses the leader of a cluster.</summary>
internal static class Leadership
{
    /// <summary>Repeats the transfer until the member is the leader.</summary>
    public static void TransferTo(ClusterMember member, ProcessCluster cluster)
    {
        cluster.WaitUntil(TryTransfer, $"member {member.Id} is the leader");

        bool TryTransfer()
        {
            if (cluster.Leader() == member)
                return true;
            TestedCommand.Run("transfer-leadership", "--to", $"{member.Id}", "--http", member.HttpAddress);
            return false;
        }
    }
}
