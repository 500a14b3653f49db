using Quorate.Backups;
using Quorate.Hosting;
using Quorate.Primitives;
using Quorate.Runtime.Bootstrap;
using Quorate.Storage;
using Quorate.Storage.FileSystem;
using Quorate.Wire.Platform;

namespace Quorate.Recovery;

/// <summary>Inspects or repairs the data of a suspended member, which remains a member of its cluster (joining.md §8).</summary>
internal sealed class SuspendedCopy(MemberRunner runner)
{
    private const int PollMillis = 10;

    private string Data => Path.GetFullPath(runner.Options.Data);

    /// <summary>Applies the whole log, which a restarted member has not done. An unreadable copy must not prevent a restore.</summary>
    public RecoveryReply FindLongestLease()
    {
        using var disk = new FileDisk(static () => { });
        using var survivors = new SurvivorSet(disk, runner.EventLog);
        try
        {
            var survivor = survivors.ReadInstance(Data, runner.SegmentBytes, acceptsDamage: true);
            var replicas = survivor.Groups!.All.Select(static p => p.Copy).OfType<OfflineReplica>().Append(survivor.Root);
            return new(LeaseMillis: (int)Math.Min(replicas.Max(FindLongestLeaseMillis), int.MaxValue));
        }
        catch (Exception failure) when (failure is StorageRefusal or DiskException)
        {
            return new(Warnings: [failure.Message]);
        }
    }

    /// <summary>Does what <c>quorate recover --data DIR --group NAME</c> does, under the same conditions (partitions.md §4.7).</summary>
    public RecoveryReply RecoverPartitions(RecoveryOrder order)
    {
        using var wakeup = new AutoResetEvent(false);
        using var disk = new FileDisk(() => wakeup.Set());
        using var survivors = new SurvivorSet(disk, runner.EventLog);
        var survivor = survivors.ReadInstance(Data, runner.SegmentBytes, order.AcceptsDamage);
        var partitions = Array.ConvertAll(order.Partitions!, number => Choose(survivor, number));
        using var recovered = new RecoveredPartitions(
            survivor,
            partitions,
            order.Above,
            disk,
            new SystemSeed(),
            runner.EventLog,
            order.MaxLeaseMillis
        );
        while (!recovered.Poll(BootClock.Now()))
            wakeup.WaitOne(PollMillis);
        return new();
    }

    private static long FindLongestLeaseMillis(OfflineReplica replica) =>
        replica
            .Sessions.Table.Sessions.Select(static session => (long)session.TimeoutMillis)
            .Append(OfflineRows.FindLongestLeaseMillis(BackupLoader.MachineOf(replica).Store))
            .Max();

    private static SurvivingPartition Choose(Survivor survivor, int number)
    {
        var partition = survivor.Groups!.All.FirstOrDefault(p => p.Row.Number == number);
        return (partition is null ? "it no longer exists" : LostQuorum.Validate(survivor, partition)) is { } reason
            ? throw new StorageRefusal($"partition {number} cannot be recovered: {reason}")
            : partition!;
    }
}
