using System.Buffers.Binary;
using System.Text;
using Quorate.Wire;

namespace Quorate.Primitives.Groups;

/// <summary>
/// Reads and writes the catalog's rows. Group names are lowercased in keys, so they are unique regardless of case.
/// <code>
/// (the empty key): CatalogHead
/// 1, name: GroupRow
/// 2, name: UInt32 the highest epoch that a group of this name has used; it outlives the group. The empty name stands for all names
/// 3, first number of an offer (big-endian): the group's name; once one of its partitions was renewed, there is a row for each of them
/// 4, number of a primary-backup partition (big-endian): its view (the primary and the in-sync replicas)
/// 5: no value; it exists while the autopilot is paused
/// 6: VoterTargetRow
/// </code>
/// </summary>
internal static class CatalogRows
{
    public const string NewerRelease = "a newer release wrote the catalogue of groups: upgrade this member";

    /// <summary>The number of names that keep their own epoch.</summary>
    public const int MaxEpochNames = 256;

    private const byte Group = 1;
    private const byte Epoch = 2;
    private const byte Numbers = 3;
    private const byte Views = 4;
    private const byte Pause = 5;
    private const byte Target = 6;

    public static CatalogHead Head(Rows rows) => rows.TryGet(default, out var head) ? CatalogHead.Read(head.Value) : new CatalogHead();

    public static void Put(Rows rows, CatalogHead head) => rows.Put(default, head.Encode());

    public static GroupRow? Find(Rows rows, string name) =>
        name.Length > 0 && rows.TryGet(Key(Group, name), out var row) ? Read(row) : null;

    /// <summary>Finds the group to which a partition belongs, in any state.</summary>
    public static GroupRow? Find(Rows rows, int partition)
    {
        if (partition is <= 0 or int.MaxValue)
            return null;
        if (!rows.TryGetBefore(Key(partition + 1), out var offer) || offer.Key is not [Numbers, ..])
            return null;
        return Find(rows, Encoding.UTF8.GetString(offer.Value)) is { } group && IndexOf(group, partition) >= 0 ? group : null;
    }

    /// <summary>Finds the group of a partition that is serving.</summary>
    public static GroupRow? FindListed(Rows rows, int partition) =>
        Find(rows, partition) is { } group && PartitionOf(group, partition).StateIn(group) == GroupState.Listed ? group : null;

    public static int IndexOf(GroupRow group, int partition)
    {
        for (int i = 0; i < group.Partitions.Count; i++)
            if (group.Partitions[i].Number == partition)
                return i;
        return -1;
    }

    public static GroupPartition PartitionOf(GroupRow group, int partition) => group.Partitions[IndexOf(group, partition)];

    /// <summary>Returns a copy of the group in which the partition with this number is replaced.</summary>
    public static GroupRow Replace(GroupRow group, int partition, GroupPartition replacement)
    {
        var partitions = group.Partitions.ToArray();
        partitions[IndexOf(group, partition)] = replacement;
        return group with { Partitions = partitions };
    }

    public static void Put(Rows rows, GroupRow group) => rows.Put(Key(Group, group.Name), group.Encode());

    public static void Delete(Rows rows, GroupRow group) => rows.Delete(Key(Group, group.Name));

    /// <summary>Returns all groups, ordered by name.</summary>
    /// <param name="known">An earlier result. Its groups are not decoded again if their versions and positions are unchanged.</param>
    public static List<GroupRow> All(Rows rows, IReadOnlyList<GroupRow>? known = null)
    {
        var all = new List<GroupRow>();
        var scan = rows.Scan([Group]);
        while (scan.TryNext(out var row) && row.Key[0] == Group)
        {
            var before = all.Count < known?.Count ? known[all.Count] : null;
            all.Add(before?.Version == row.Version && row.Key.SequenceEqual(Key(Group, before.Name)) ? before : Read(row));
        }
        return all;
    }

    /// <summary>Returns a partition's view, or null if it is still the initial one.</summary>
    public static byte[]? View(Rows rows, int partition) => rows.TryGet(Key(partition, Views), out var row) ? row.Value.ToArray() : null;

    public static void PutView(Rows rows, int partition, byte[] view) => rows.Put(Key(partition, Views), view);

    public static void DeleteViews(Rows rows, GroupRow group)
    {
        foreach (var partition in group.Partitions)
            if (group.Protocol == GroupRow.PrimaryBackup)
                rows.Delete(Key(partition.Number, Views));
    }

    public static bool IsPaused(Rows rows) => rows.TryGet([Pause], out _);

    public static void PutPause(Rows rows, bool isPaused)
    {
        Put(rows, Head(rows)); // its version signals the change
        if (isPaused)
            rows.Put([Pause], []);
        else
            rows.Delete([Pause]);
    }

    public static VoterTargetRow VoterTarget(Rows rows)
    {
        if (!rows.TryGet([Target], out var row))
            return default;
        var r = new ByteReader(row.Value);
        return VoterTargetRow.Read(ref r);
    }

    public static void Put(Rows rows, VoterTargetRow target)
    {
        Put(rows, Head(rows)); // its version signals the change
        rows.Put([Target], target.Encode());
    }

    /// <summary>Returns the highest epoch that a group of this name can have used, even in a lost cluster, or 0 for none.</summary>
    public static uint HighestEpoch(Rows rows, string name)
    {
        uint own = rows.TryGet(Key(Epoch, name), out var row) ? BinaryPrimitives.ReadUInt32LittleEndian(row.Value) : 0;
        return Math.Max(own, name.Length == 0 ? rows.IdFloor.FirstEpoch : HighestEpoch(rows, ""));
    }

    public static uint HighestEpochOfAll(Rows rows)
    {
        rows.LiftBudget(); // earlier rules keep a row for each name that a group ever had, and recovery must not fail
        uint highest = 0;
        var scan = rows.Scan([Epoch]);
        while (scan.TryNext(out var row) && row.Key[0] == Epoch)
            highest = Math.Max(highest, BinaryPrimitives.ReadUInt32LittleEndian(row.Value));
        return highest;
    }

    public static void PutEpoch(Rows rows, string name, uint epoch)
    {
        if (name.Length > 0 && rows.Level >= Since.BoundedRecords && !rows.TryGet(Key(Epoch, name), out _))
            MergeEpochs(rows);
        Span<byte> value = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(value, epoch);
        rows.Put(Key(Epoch, name), value);
    }

    /// <summary>At the limit, merges the lower half of the names' epochs into the epoch of all names (memory.md §5).</summary>
    private static void MergeEpochs(Rows rows)
    {
        rows.LiftBudget(); // one command may report on many groups
        var named = new List<(uint Epoch, byte[] Key)>();
        for (var scan = rows.Scan([Epoch, 0]); named.Count < MaxEpochNames && scan.TryNext([Epoch], out var row); )
            named.Add((BinaryPrimitives.ReadUInt32LittleEndian(row.Value), row.Key.ToArray()));
        if (named.Count < MaxEpochNames)
            return;
        uint merged = HighestEpoch(rows, "");
        foreach (var (epoch, key) in named.OrderBy(static one => one.Epoch).Take(MaxEpochNames / 2))
        {
            merged = Math.Max(merged, epoch);
            rows.Delete(key);
        }
        Mutants.Swap(Mutant.MergedEpochForgotten, ref merged, 0u);
        PutEpoch(rows, "", merged);
    }

    public static void AddOffer(Rows rows, GroupRow group) => rows.Put(Key(group.Partitions[0].Number), Encoding.UTF8.GetBytes(group.Name));

    public static void RemoveOffer(Rows rows, GroupRow group)
    {
        foreach (var partition in group.Partitions)
            if (rows.TryGet(Key(partition.Number), out _))
                rows.Delete(Key(partition.Number));
    }

    /// <summary>Writes one index row per partition, because their numbers are no longer consecutive.</summary>
    public static void IndexEachPartition(Rows rows, GroupRow group)
    {
        foreach (var partition in group.Partitions)
            rows.Put(Key(partition.Number), Encoding.UTF8.GetBytes(group.Name));
    }

    private static GroupRow Read(in Row row) =>
        GroupRow.Decode(row.Value) is { } group ? group with { Version = row.Version } : throw new FunctionException(NewerRelease);

    private static byte[] Key(byte what, string name) => [what, .. Encoding.UTF8.GetBytes(name.ToLowerInvariant())];

    private static byte[] Key(int number, byte what = Numbers)
    {
        byte[] key = new byte[1 + sizeof(int)];
        key[0] = what;
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(1), number);
        return key;
    }
}
