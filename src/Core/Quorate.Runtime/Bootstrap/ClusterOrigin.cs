namespace Quorate.Runtime.Bootstrap;

/// <summary>The cluster from which another one was restored or recovered (storage.md §6.6).</summary>
/// <param name="Cluster">Its id.</param>
/// <param name="Voters">The ids of its voters when the data was copied.</param>
internal sealed record ClusterOrigin(ulong Cluster, byte[] Voters)
{
    public static ClusterOrigin Of(ulong cluster, ClusterConfiguration configuration) =>
        new(cluster, [.. configuration.Members.Where(static m => m.Voter).Select(static m => m.Id.Value)]);

    public static ClusterOrigin Read(ref ByteReader r) => new(r.UInt64(), r.Sized().ToArray());

    public void Write(ByteWriter w)
    {
        w.UInt64(Cluster);
        w.Sized(Voters);
    }

    /// <summary>Determines whether these members include a majority of the voters.</summary>
    public bool IsMajority(IEnumerable<ReplicaId> members) =>
        Voters.Intersect(members.Select(static id => id.Value)).Count() > Voters.Length / 2;
}
