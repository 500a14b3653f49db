using Quorate.Primitives;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime.Bootstrap;
using Quorate.Simulation.Served;
using Quorate.Storage;
using Quorate.Typed;

namespace Quorate.Simulation.Scenarios;

/// <summary>Operator commands for the directory of a stopped member.</summary>
internal sealed partial class ScriptedWorld
{
    private readonly SortedDictionary<string, SimDisk> _copies = new(StringComparer.Ordinal);

    /// <summary>Restores the members' disks from their latest copies.</summary>
    private void Restore(List<string> names)
    {
        foreach (string name in names)
            Restore(name);
        if (names.Count == _members.Count)
            _checker.Reset();
    }

    private void Restore(string name)
    {
        var member = MemberOf(name);
        RequireDown(member);
        member.Disk = _copies.GetValueOrDefault(name)?.Copy(_seeds.Next()) ?? throw new ScenarioException($"{name} was never copied");
    }

    /// <summary>Starts a new cluster from this member's data, as <c>quorate recover</c> does.</summary>
    private void Recover(SimMember member)
    {
        RequireDown(member);
        try
        {
            var options = Survivor.Find(member.Disk, member.Storage.DataDirectory, null) with
            {
                SegmentBytes = member.Storage.SegmentBytes,
                MaxEntryBytes = member.Storage.MaxEntryBytes,
            };
            using var held = MemberStore.Hold(member.Disk, options);
            using var survivor = Survivor.Read(
                member.Disk,
                options,
                new PartitionStateMachine(views: CatalogedViews.Instance),
                member,
                new GroupReader(
                    static root => new CatalogView(((PartitionStateMachine)root).Store),
                    static () => new PartitionStateMachine()
                )
            );
            using var cluster = new NewCluster(survivor, member.Disk, new SimSeed(_seeds.Next()), member);
            while (!cluster.Poll(member.Now))
            {
                Run(1_000);
                member.Disk.RunDue(Schedule.NowMicros);
            }
            Print($"{NameOf(member)} has a new cluster: {cluster.Configuration}");
            _checker.Reset();
        }
        catch (Exception refused) when (refused is StorageRefusal or DiskException)
        {
            Print($"{NameOf(member)} cannot be recovered: {TranscriptFormatter.Plain(refused.Message)}");
            _told[member.Number].Add("cannot be recovered: " + refused.Message);
        }
    }
}
