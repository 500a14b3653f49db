using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Detects a member that was started in one cluster's place with the data directory of another (storage.md §6.6). It would find its own
/// cluster at the recorded addresses, and serve that cluster's data to the wrong clients.
/// </summary>
internal sealed class SwappedDirectoryDetector(MemberOptions options, Mesh mesh)
{
    /// <summary>The clusters of the listed members that expect this member's address to be one of theirs.</summary>
    private readonly SortedList<byte, ulong> _claimants = [];

    /// <summary>Gets a value indicating whether the member's listed address differs from the recorded one.</summary>
    public bool HasMoved { get; private set; }

    /// <summary>Gets the cluster to which the member list belongs, or 0 if no other cluster is known to own it.</summary>
    public ulong Owner { get; private set; }

    /// <summary>Makes a member that has moved dial its list before the recorded addresses.</summary>
    public void Begin(ClusterConfiguration known)
    {
        string listed = options.ListedAddress;
        string recorded = known.Find(options.Self)?.Address ?? "";
        bool hasMoved = listed.Length > 0 && recorded.Length > 0 && listed != recorded;
        Mutants.Swap(Mutant.SwappedDirectoryServes, ref hasMoved, false);
        HasMoved = hasMoved;
        if (!hasMoved)
            return;
        foreach (var (id, address) in options.Members)
            mesh.DialFirst(id, address);
    }

    /// <summary>Records an answer or a call from another cluster. Returns true if it decides the <see cref="Owner"/>.</summary>
    public bool OnAnswer(bool isCall, string address, ClusterClaim claim)
    {
        if (!HasMoved || Owner != 0 || !(isCall || claim.ListsCaller) || !options.Members.Contains((claim.Member, address)))
            return false;
        _claimants[claim.Member.Value] = claim.Cluster;
        if (2 * _claimants.Values.Count(cluster => cluster == claim.Cluster) > options.Members.Count)
            Owner = claim.Cluster;
        return Owner != 0;
    }
}
