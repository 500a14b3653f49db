using Quorate.Primitives;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime.Bootstrap;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Storage;
using Quorate.Typed;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Does what `quorate recover --group` does, on the disk of a simulated member that is stopped.</summary>
internal sealed class OfflineRecovery : IDisposable
{
    private const long StepMicros = 250;
    private readonly GroupCluster _cluster;
    private readonly SimMember _member;
    private readonly IDisposable _held;
    private readonly Survivor _survivor;
    private readonly SurvivingPartition _partition;

    public OfflineRecovery(GroupCluster cluster, SimMember member, int partition)
    {
        (_cluster, _member) = (cluster, member);
        var storage = member.Storage;
        var options = Survivor.Find(member.Disk, storage.DataDirectory, null) with
        {
            SegmentBytes = storage.SegmentBytes,
            MaxEntryBytes = storage.MaxEntryBytes,
        };
        _held = MemberStore.Hold(member.Disk, options);
        _survivor = Survivor.Read(
            member.Disk,
            options,
            new PartitionStateMachine(views: CatalogedViews.Instance),
            member,
            new GroupReader(static root => new CatalogView(((PartitionStateMachine)root).Store), static () => new PartitionStateMachine())
        );
        _partition = _survivor.Groups!.All.Single(p => p.Row.Number == partition);
    }

    public Survivor Survivor => _survivor;

    public bool IsAllowed => LostQuorum.Validate(_survivor, _partition) is null;

    /// <summary>Gets a value indicating whether the copy's newest configuration has fewer voters than the catalog's.</summary>
    public bool HasFewerVoters => _partition.Copy!.Latest.VoterCount < _partition.Row.Present.VoterCount;

    /// <summary>Gets the rows of the copy.</summary>
    public RowStore State => ((PartitionStateMachine)_partition.Copy!.Sessions.Machine).Store;

    /// <summary>Recovers the partition while the rest of the cluster runs.</summary>
    /// <returns><see langword="false"/> if it was not complete after so many steps.</returns>
    public bool Run(ulong seed, int maxSteps)
    {
        _member.Disk.RunDue(_cluster.Schedule.NowMicros);
        using var recovery = new RecoveredPartitions(_survivor, [_partition], 0, _member.Disk, new SimSeed(seed), _member);
        for (int step = 0; !recovery.Poll(_member.Now); step++)
        {
            if (step == maxSteps)
                return false;
            _cluster.Run(StepMicros);
            _member.Disk.RunDue(_cluster.Schedule.NowMicros);
        }
        return true;
    }

    public void Dispose()
    {
        _survivor.Dispose();
        _held.Dispose();
    }
}
