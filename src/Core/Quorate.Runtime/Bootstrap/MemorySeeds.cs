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
    /// <summary>Saves a replica that has been recovered in this term.</summary>
    public static void Save(SeedFile file, GroupRow group, OfflineReplica replica, ulong term)
    {
        var record = new ByteWriter();
        var second = new ByteWriter();
        var position = replica.Position;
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

    /// <summary>Makes each seed the start of a log in the empty in-memory store, before any replica uses it.</summary>
    public static void Load(IDisk disk, string[] paths, Instant now, MemberStore store)
    {
        void Poll()
        {
            store.Snapshots.AllowBurst();
            store.Poll(now);
            if (store.Failed is { } failed)
                throw failed;
        }
        foreach (string path in paths)
        {
            using var file = new SeedFile(disk, path, create: false);
            Load(file, store, Poll);
        }
    }

    private static void Load(SeedFile file, MemberStore store, Action poll)
    {
        var r = new ByteReader(file.Read());
        var group = GroupRow.Decode(r.Sized());
        int number = r.Int32();
        if (ClusterConfiguration.Decode(r.Sized()) is not { } formed || group is null)
            throw file.Damaged();
        if (!formed.IsVoter(store.Identity.Self, store.Identity.Directory))
            throw file.Damaged();
        store.Assignments.Set(CatalogAssignments.Of(group, group.Partitions.First(p => p.Number == number), AssignmentState.Begun, formed));
        var promise = new Promise(r.UInt64(), 0, 0);
        var writer = store.Snapshots.BeginWrite(number, new SnapshotIdentity(r.Int64(), r.UInt64(), r.UInt64()));
        long rows = r.Int64();
        for (var slice = file.Read(); !slice.IsEmpty; slice = file.Read())
        {
            writer.Append(slice);
            poll();
        }
        writer.Finish(rows);
        SnapshotEvent outcome;
        while (!store.Snapshots.TryTakeEvent(out outcome))
            poll();
        if (outcome.Kind != SnapshotEventKind.Stored)
            throw new DiskException(DiskFailure.Broken, outcome.Reason);
        var outbox = new Outbox();
        outbox.PersistSwitch(outcome.Body, keepTail: false, promise);
        store.Journal.Partition(number).Gather(outbox.Actions[0] with { Ticket = default }, default); // all tickets belong to the core
        while (!store.Journal.IsQuiet)
            poll();
    }
}
