namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Describes the ZooKeeper data that a member has converted or, in a bootstrap record, the data that the cluster starts from
/// (import.md §3).
/// </summary>
/// <param name="Source">The member that read the data. It is <see cref="ReplicaId.None"/> if there is no data.</param>
/// <param name="Epoch">ZooKeeper's current epoch.</param>
/// <param name="Zxid">The last zxid in the data.</param>
/// <param name="HighestEpoch">The highest epoch that the server has accepted. In a bootstrap record, it covers all servers.</param>
/// <param name="Digest">The digest of the tree and the sessions, which names the <see cref="ImportSeed"/>.</param>
internal sealed record ImportedState(ReplicaId Source, uint Epoch, long Zxid, uint HighestEpoch, ulong Digest)
{
    /// <summary>Gets the state of an importing member whose ZooKeeper directory is empty.</summary>
    public static ImportedState Empty { get; } = new(ReplicaId.None, 0, 0, 0, 0);

    public bool HasData => !Source.IsNone;

    public static ImportedState Read(ref ByteReader r) => new(new ReplicaId(r.Byte()), r.UInt32(), r.Int64(), r.UInt32(), r.UInt64());

    public void Write(ByteWriter w)
    {
        w.Byte(Source.Value);
        w.UInt32(Epoch);
        w.Int64(Zxid);
        w.UInt32(HighestEpoch);
        w.UInt64(Digest);
    }

    /// <summary>Compares two histories as ZooKeeper's leader election does.</summary>
    public bool IsNewerThan(ImportedState other)
    {
        int order = (HasData, Epoch, Zxid).CompareTo((other.HasData, other.Epoch, other.Zxid));
        Mutants.Swap(Mutant.ImportIgnoresEpoch, ref order, (HasData, Zxid).CompareTo((other.HasData, other.Zxid)));
        return order > 0;
    }

    /// <summary>Explains that ZooKeeper has run after this state was imported, and what the operator can do.</summary>
    public string DescribeDivergence(long epoch, long zxid) =>
        $"ZooKeeper's files have moved past the import: they end at epoch {epoch}, zxid 0x{zxid:x}, but the import ended at {this}. "
        + "To continue with ZooKeeper's data, stop all members, move their Quorate data directories away, and start them with --import. "
        + "To continue with Quorate's data, move ZooKeeper's version-2 directories away";

    public override string ToString() => $"epoch {Epoch}, zxid 0x{Zxid:x}";
}
