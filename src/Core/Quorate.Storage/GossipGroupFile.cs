namespace Quorate.Storage;

/// <summary>
/// The names and epochs of the gossip groups, saved so that a member that restarts without a quorum can serve them. The file only caches
/// the catalog.
/// </summary>
internal sealed class GossipGroupFile(IDisk disk, string folder, IEventLog eventLog)
    : BackgroundFile(disk, folder, StorePaths.GossipGroups(folder), Magic, eventLog)
{
    private const ulong Magic = 0x3150_5353_4F47_5551; // "QUGOSSP1"

    /// <summary>Gets the version of the catalog that listed <see cref="Groups"/>, or 0 if nothing was saved.</summary>
    public long CatalogVersion { get; private set; }

    public IReadOnlyList<(string Name, uint Epoch)> Groups { get; private set; } = [];

    private protected override string Consequence => "Gossip groups are unavailable until this member can reach a quorum";

    /// <summary>Replaces the list. It is written in the background.</summary>
    public void Save(long catalogVersion, IReadOnlyList<(string Name, uint Epoch)> groups)
    {
        CatalogVersion = catalogVersion;
        Groups = groups;
        OnChanged();
        SubmitIfIdle();
    }

    private protected override void Write(ByteWriter w)
    {
        w.Int64(CatalogVersion);
        w.Int32(Groups.Count);
        foreach (var (name, epoch) in Groups)
        {
            w.Text(name);
            w.UInt32(epoch);
        }
    }

    private protected override bool Read(ref ByteReader r)
    {
        long version = r.Int64();
        var groups = new List<(string, uint)>();
        for (int left = r.Count(2 * sizeof(int)); left > 0; left--)
            groups.Add((r.Text(), r.UInt32()));
        if (!r.Ok)
            return false;
        CatalogVersion = version;
        Groups = groups;
        return true;
    }
}
