namespace Quorate.Simulation.Joining;

/// <summary>Writes the notices of a <see cref="Fleet"/> to its backup directory, as serving members do (joining.md §7.1).</summary>
internal sealed class FleetNotices(Fleet fleet)
{
    private readonly Dictionary<ulong, long> _writtenAt = [];

    /// <summary>Gets a value indicating whether the instances have a backup directory.</summary>
    public bool IsShared { get; init; }

    /// <summary>Gets the time at which the directory last responded again.</summary>
    public long RespondsSince { get; private set; }

    public long WrittenAt(ulong cluster) => _writtenAt[cluster];

    public void Write()
    {
        if (!IsShared || fleet.Notices is null)
            return;
        foreach (var member in fleet.Members)
        {
            if (
                member is not { Serves: true, Instance.Clusters.Sighting: { IsSuccessor: true } own }
                || fleet.Notices.Any(n => n.Cluster == own.Cluster)
            )
                continue;
            fleet.Notices = [.. fleet.Notices, own];
            _writtenAt[own.Cluster] = fleet.Schedule.NowMicros;
        }
    }

    /// <summary>Starts instances whose first read of the directory may get no response. Their second one does.</summary>
    public void WithSlowFirstRead(bool isSlow, Action start)
    {
        var notices = fleet.Notices;
        start();
        if (!isSlow || !IsShared)
            return;
        fleet.Notices = null;
        fleet.Run(1_000);
        (fleet.Notices, RespondsSince) = (notices, fleet.Schedule.NowMicros);
        fleet.Run(2_000_000);
    }
}
