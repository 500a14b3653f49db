using Quorate.Storage;

namespace Quorate.Runtime.Joining;

/// <summary>The clusters that an instance remembers across restarts (joining.md §3.1, §7).</summary>
internal sealed class KnownClusters
{
    private readonly JoinDirectory _directory;
    private readonly IEventLog _log;
    private ulong[] _retired = [];

    public KnownClusters(JoinDirectory directory, IEventLog log)
    {
        (_directory, _log) = (directory, log);
        byte[] stored = directory.KnownClusters;
        Mutants.Swap(Mutant.SightingNotStored, ref stored, []);
        (Sighting, Rival, Untrusted) = Decode(stored);
    }

    /// <summary>Gets the cluster to which the instance belongs, has belonged, or wants to belong. Other threads may read it.</summary>
    public ClusterSighting? Sighting { get; private set; }

    /// <summary>Gets the cluster to which that one yields.</summary>
    public ClusterSighting? Rival { get; private set; }

    /// <summary>Gets the addresses of instances with another secret, which may have had a cluster.</summary>
    public string[] Untrusted { get; private set; }

    public static (ClusterSighting? Sighting, ClusterSighting? Rival, string[] Untrusted) Decode(byte[] stored)
    {
        var r = new ByteReader(stored);
        return (
            ClusterSighting.Decode(r.Sized()),
            ClusterSighting.Decode(r.Sized()),
            r.Text().Split(',', StringSplitOptions.RemoveEmptyEntries)
        );
    }

    /// <summary>Replaces or completes the sighting. A member's log has its members and epochs, so it does not sync a file for those.</summary>
    public void Remember(ClusterSighting sighting)
    {
        var former = Sighting;
        Sighting = sighting.MergedWith(former);
        if (former?.Cluster != sighting.Cluster)
            Rival = null;
        bool hasNewDetails = (former?.Epoch, former?.Members.Index) != (Sighting.Epoch, Sighting.Members.Index);
        if (
            (former?.Cluster, former?.Stage, former?.OutlivedMillis) != (Sighting.Cluster, Sighting.Stage, Sighting.OutlivedMillis)
            || (hasNewDetails && _directory.Id.IsNone)
        )
            Save();
    }

    public void SetRival(ClusterSighting? rival)
    {
        bool hasChanged = (rival?.Cluster, rival?.Stage) != (Rival?.Cluster, Rival?.Stage);
        Rival = rival;
        if (hasChanged)
            Save();
    }

    public void SetUntrusted(string[] addresses)
    {
        Untrusted = addresses;
        Save();
    }

    /// <summary>Forgets a cluster that an operator has retired in favor of another.</summary>
    public void Replace(ulong retired, ClusterSighting kept)
    {
        _retired = [.. _retired, retired];
        if (Sighting?.Cluster == retired)
            Remember(kept);
        if (Rival?.Cluster == retired)
            SetRival(null);
    }

    /// <summary>Determines whether an operator has retired a cluster since the instance started. Other threads may call it.</summary>
    public bool IsRetired(ulong cluster) => _retired.Contains(cluster);

    /// <summary>Returns the newest cluster that has replaced the sighted one. A discovery may still have the notice of a retired cluster.</summary>
    public ClusterSighting? FindSuccessor(Discovery? discovery) =>
        discovery
            ?.Notices?.Where(notice => Sighting?.MayBeReplacedBy(notice) == true && !IsRetired(notice.Cluster))
            .MaxBy(notice => (notice.Supersedes(Sighting!), notice.CreatedMillis));

    /// <summary>Stores what is known. A full disk must not stop a member, so a failure is only logged.</summary>
    public void Save()
    {
        var w = new ByteWriter(256);
        w.Sized(Sighting?.Encode() ?? []);
        w.Sized(Rival?.Encode() ?? []);
        w.Text(string.Join(',', Untrusted));
        try
        {
            _directory.SaveKnownClusters(w.Written.ToArray());
        }
        catch (DiskException failure)
        {
            _log.Log(
                LogEvent.DiskFailed,
                Severity.Warning,
                $"cannot store which clusters this instance has seen, so a restart may forget them: {failure.Message}"
            );
        }
    }
}
