using Quorate.Runtime.Joining;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Served;

namespace Quorate.Simulation.Joining;

/// <summary>The episodes of a <see cref="JoiningWorld"/> in which two clusters have one name (joining.md §7).</summary>
internal sealed class NamesakeEpisodes(Fleet fleet, FleetFaults faults)
{
    private const long Second = 1_000_000;

    /// <summary>It exceeds the wait for another cluster's locks.</summary>
    private const long LockMicros = SimMember.LongestTimeoutMillis * 1_000L + 3 * Second;

    private ClusterSighting Serving => fleet.Leader!.Instance!.Clusters.Sighting!;

    /// <summary>Restores a backup beside the running cluster, and then retires the copy.</summary>
    public void RehearseRestore()
    {
        var kept = Serving;
        fleet.AllowsSecondCluster = true;
        faults.Count(FaultKind.OlderCopy);
        var restored = fleet.Restore(fleet.Leader!);
        ulong copy = restored.Member.ClusterId;
        KeepSilent(copy, "NoServingBesideRival", 2 * Second);
        if (fleet.Below(2) == 0)
            faults.Drop([restored], [.. fleet.Running.Except([restored])]);
        KeepSilent(copy, "NoServingBesideRival", LockMicros);
        Retire(copy, kept);
    }

    /// <summary>Hides the cluster from new instances, which cannot know better than to form a second one.</summary>
    public void MeetSecondCluster()
    {
        var (kept, old) = (Serving, fleet.Running);
        fleet.AllowsSecondCluster = true;
        faults.SplitDiscovery(old);
        var added = fleet.AddMany(fleet.Settings.Voters);
        fleet.Until(
            () => Array.TrueForAll(added, static i => i.IsMember && i.Instance!.Clusters.Sighting!.HasLog),
            "a second cluster has formed"
        );
        ulong second = added[0].Member.ClusterId;
        fleet.Run(fleet.Below(2) == 0 && fleet.Settings.IsDisposable ? LockMicros : Second);
        faults.Heal();
        fleet.Until(
            () => Array.TrueForAll(added, static i => !i.Serves && i.Instance!.Clusters.Rival is not null),
            "the later cluster yields"
        );
        faults.Hide(old, added);
        faults.Crash(added[0]);
        added[0].Start();
        KeepSilent(second, "OneCluster", fleet.Below(2) * LockMicros);
        if (fleet.MembersOf(second).Length != added.Length)
            throw new BreachException("RivalDataKept", fleet.EndOfLog());
        Retire(second, kept);
    }

    /// <summary>Replaces a lost cluster with a restored one. The old members then return with their lower tokens.</summary>
    public void ReturnAfterRestore()
    {
        var (lost, source, members) = (Serving, fleet.Leader!, fleet.Members);
        fleet.AllowsSecondCluster = true;
        faults.Count(FaultKind.OlderCopy);
        Array.ForEach(members, faults.Crash);
        var restored = fleet.Restore(source);
        fleet.Until(() => restored.IsReady, "the restored cluster serves");
        fleet.Run(Second);
        if (fleet.Below(2) == 0)
        {
            fleet.Notices = [restored.Instance!.Clusters.Sighting!];
            faults.Drop(members, fleet.Running);
        }
        Array.ForEach(members, static member => member.Start());
        KeepSilent(lost.Cluster, "OneCluster", 5 * Second);
        faults.Heal();
        fleet.Retire(lost.Cluster, restored.Instance!.Clusters.Sighting!);
        fleet.Until(() => Array.TrueForAll(fleet.Running, static instance => instance.IsReady), "all instances are ready");
    }

    private void KeepSilent(ulong cluster, string invariant, long micros) =>
        fleet.Keep(() => !Array.Exists(fleet.MembersOf(cluster), static member => member.Serves), invariant, micros);

    private void Retire(ulong cluster, ClusterSighting kept)
    {
        fleet.Retire(cluster, kept);
        fleet.AllowsSecondCluster = false;
    }
}
