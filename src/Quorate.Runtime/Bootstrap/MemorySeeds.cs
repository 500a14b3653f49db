using Quorate.Runtime.Groups;
using Quorate.Runtime.Sessions;
using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Saves restored partitions of storage level memory, and loads them into a member's in-memory store (backup-format.md §4).
/// <code>
/// first record: Sized group; Int32 partition; Sized configuration; UInt64 promised term; the snapshot's index, term, digest; Int64 rows
/// other records: the slices
/// </code>
/// </summary>
internal static class MemorySeeds
{
    /// <summary>The time that passes for the store between two polls, so that its rate limit never delays the start.</summary>
    private const long StepMicros = 1_000_000;

    /// <summary>Saves a replica that has been recovered in this term.</summary>
    public static void Save(SeedFile file, GroupRow group, OfflineReplica replica, ulong term)
    {
        var (record, second, position) = (new ByteWriter(), new ByteWriter(), replica.Position);
        record.Sized(group.Encode());
        record.Int32(replica.Number);
        record.Sized(replica.Sessions.Configuration.Encode());
        record.UInt64(term);
        record.Int64(position.Index);
        record.UInt64(position.Term);
        record.UInt64(position.Digest);
        record.Int64(replica.Sessions.Machine.RowCount);
        file.Append(record.Written);
        StateSnapshots.WriteFirst(replica.Sessions, record, second);
        file.Append(record.Written);
        file.Append(second.Written);
        for (bool isLast = false; !isLast; file.Append(record.Written))
            isLast = StateSnapshots.WriteNext(replica.Sessions, OfflineSnapshots.SliceBytes, record);
        file.Finish();
    }

    /// <summary>
    /// Writes the seeds into in-memory files as if an earlier run had left them, because only the recovery of a store makes a snapshot the
    /// start of a log. Returns the options that open those files.
    /// </summary>
    public static StorageOptions Load(Member member, StorageOptions options)
    {
        options = options with { MemoryFiles = new MemoryDisk() };
        var (directory, run) = options.DerivedIdentity!.Value;
        using var store = MemberStore.Open(member.Disk, options with { DerivedIdentity = (directory, run - 1) }, member.Seed, member.Notes);
        var now = member.Now;
        void Poll()
        {
            store.Poll(now = now with { Micros = now.Micros + StepMicros });
            if (store.Failed is { } failed) throw failed;
        }
        foreach (string path in member.Options.MemorySeeds)
        {
            using var file = new SeedFile(member.Disk, path, create: false);
            Load(file, store, Poll);
        }
        while (!NewCluster.IsSaved(store)) Poll();
        store.BeginClose();
        while (!store.IsClosed) Poll();
        return options;
    }

    private static void Load(SeedFile file, MemberStore store, Action poll)
    {
        var r = new ByteReader(file.Read());
        var group = GroupRow.Decode(r.Sized());
        int number = r.Int32();
        if (ClusterConfiguration.Decode(r.Sized()) is not { } formed || group is null) throw file.Damaged();
        if (!formed.IsVoter(store.Identity.Self, store.Identity.Directory)) throw file.Damaged();
        store.Assignments.Set(CatalogAssignments.Of(group, group.Partitions.First(p => p.Number == number), AssignmentState.Begun, formed));
        OfflineSnapshots.WritePromise(store, number, r.UInt64());
        var writer = store.Snapshots.BeginWrite(number, new SnapshotIdentity(r.Int64(), r.UInt64(), r.UInt64()));
        long rows = r.Int64();
        for (var slice = file.Read(); !slice.IsEmpty; slice = file.Read())
        {
            writer.Append(slice);
            poll();
        }
        writer.Finish(rows);
        SnapshotEvent outcome;
        while (!store.Snapshots.TryTakeEvent(out outcome)) poll();
        if (outcome.Kind != SnapshotEventKind.Stored) throw new DiskException(DiskFailure.Broken, outcome.Reason);
    }
}
