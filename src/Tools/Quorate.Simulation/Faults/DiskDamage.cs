using System.Buffers.Binary;

namespace Quorate.Simulation.Faults;

/// <summary>
/// Injects bit flips and unreadable blocks into the disk of a machine that lost power. It damages only durable data below the last batch:
/// damage in that batch looks like a torn write, and losing the leader as well would be a double fault (storage.md §2.4;
/// docs/reference/faults.md). It finds headers by checksum alone, without the journal's key, to stay independent of the code under test.
/// </summary>
internal static class DiskDamage
{
    private const int KeyBytes = 16,
        FixedBytes = 88;

    /// <summary>The location of a batch in a journal file.</summary>
    private readonly record struct Found(
        string File,
        long Front,
        long Back,
        int HeaderLength,
        long Region,
        int RegionLength,
        ulong Number,
        ulong Needed
    );

    /// <summary>Injects one random kind of damage. Returns <see cref="Harm.None"/> if there was nothing to damage.</summary>
    public static Harm Inject(SimDisk disk, ulong directory, ref Prng chance)
    {
        string folder = FolderOf(directory);
        return chance.Below(24) switch
        {
            < 9 => InEntries(disk, folder, ref chance),
            < 12 => InOneHeader(disk, folder, ref chance),
            < 14 => InBothHeaders(disk, folder, ref chance),
            < 18 => InSnapshot(disk, folder, ref chance),
            < 19 => InIdentity(disk, folder, ref chance, both: false),
            < 22 => LostWrite(disk, folder, ref chance, astray: false),
            < 23 => LostWrite(disk, folder, ref chance, astray: true),
            _ => InIdentity(disk, folder, ref chance, both: true),
        };
    }

    /// <summary>
    /// Damages entries, preferably the newest ones because not all members have those, and sometimes also the newest snapshot. Returns
    /// false if nothing was damaged.
    /// </summary>
    public static bool InjectIntoNewest(SimDisk disk, ulong directory, ref Prng chance)
    {
        bool struck = chance.Chance(0.2) && InSnapshot(disk, FolderOf(directory), ref chance) != Harm.None;
        var batches = Below(disk, FolderOf(directory)).FindAll(b => b.RegionLength > 0);
        if (batches.Count == 0)
            return struck;
        long first = chance.Chance(0.7) ? Math.Max(0, batches.Count - 6) : 0;
        for (int strikes = 1 + (int)chance.Below(3); strikes > 0; strikes--)
        {
            var b = batches[(int)chance.Between(first, batches.Count)];
            Ruin(disk, b.File, b.Region + chance.Below(b.RegionLength), ref chance);
        }
        return true;
    }

    /// <summary>
    /// Flips one bit in the newest snapshot or in a needed batch, including the last one, and returns its location. <paramref
    /// name="number"/> is the random seed.
    /// </summary>
    public static (string Path, long Offset, int Bit) FlipAny(SimDisk disk, ulong directory, bool snapshot, ulong number)
    {
        var chance = new Prng(number);
        string folder = FolderOf(directory);
        string path;
        long at;
        if (snapshot)
        {
            path = disk.Paths.Last(p =>
                p.StartsWith(folder + "/", StringComparison.Ordinal) && p.EndsWith(".snapshot", StringComparison.Ordinal)
            );
            at = chance.Below(disk.LengthOf(path));
        }
        else
        {
            // Half of the flips hit entries; the others hit any part of a batch, including its headers and padding.
            var all = All(disk, folder).Values.ToList();
            ulong needed = all.Max(b => b.Needed);
            all.RemoveAll(b => b.Number < needed);
            bool inEntries = chance.Chance(0.5);
            long total = all.Sum(b => BytesOf(b, inEntries));
            at = chance.Below(total);
            int i = 0;
            for (; at >= BytesOf(all[i], inEntries); i++)
                at -= BytesOf(all[i], inEntries);
            (path, at) = (all[i].File, (inEntries ? all[i].Region : all[i].Front) + at);
        }
        int bit = (int)chance.Below(8);
        disk.FlipBit(path, at, bit);
        return (path, at, bit);
    }

    private static long BytesOf(Found batch, bool entries) => entries ? batch.RegionLength : batch.Back + batch.HeaderLength - batch.Front;

    private static string FolderOf(ulong directory) =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"/data/disk/{directory:x16}");

    private static Harm InEntries(SimDisk disk, string folder, ref Prng chance)
    {
        var batches = Below(disk, folder).FindAll(b => b.RegionLength > 0);
        if (batches.Count == 0)
            return Harm.None;
        var b = batches[(int)chance.Below(batches.Count)];
        Ruin(disk, b.File, b.Region + chance.Below(b.RegionLength), ref chance);
        return Harm.Entries;
    }

    private static Harm InOneHeader(SimDisk disk, string folder, ref Prng chance)
    {
        var batches = Below(disk, folder);
        if (batches.Count == 0)
            return Harm.None;
        var b = batches[(int)chance.Below(batches.Count)];
        disk.FlipBit(b.File, (chance.Chance(0.5) ? b.Front : b.Back) + chance.Below(b.HeaderLength), (int)chance.Below(8));
        return Harm.OneCopy;
    }

    private static Harm InBothHeaders(SimDisk disk, string folder, ref Prng chance)
    {
        var batches = Below(disk, folder);
        if (batches.Count == 0)
            return Harm.None;
        var b = batches[(int)chance.Below(batches.Count)];
        foreach (long at in (ReadOnlySpan<long>)[b.Front, b.Back])
            disk.FlipBit(b.File, at + chance.Below(b.HeaderLength), (int)chance.Below(8));
        return Harm.Headers;
    }

    // Erases a durable batch and, if it went astray, writes it elsewhere in its segment. The last batch is spared, because its loss cannot
    // be detected (docs/reference/faults.md).
    private static Harm LostWrite(SimDisk disk, string folder, ref Prng chance, bool astray)
    {
        var batches = Below(disk, folder);
        if (batches.Count == 0)
            return Harm.None;
        var b = batches[(int)chance.Below(batches.Count)];
        int length = (int)(b.Back - b.Front) + ((b.HeaderLength + Limits.BlockBytes - 1) & -Limits.BlockBytes);
        byte[] bytes = disk.Peek(b.File).AsSpan((int)b.Front, length).ToArray();
        disk.Overwrite(b.File, b.Front, new byte[length]);
        disk.Struck?.Invoke(astray ? FaultKind.WriteMisdirected : FaultKind.WriteDropped);
        if (!astray)
            return Harm.Headers;
        long blocks = disk.LengthOf(b.File) / Limits.BlockBytes,
            to = chance.Below(blocks) * Limits.BlockBytes;
        var top = Highest(disk, folder);
        length = (int)Math.Min(length, disk.LengthOf(b.File) - to);
        if (top.File != b.File || to + length <= top.Front || to >= top.Back + Limits.BlockBytes)
            disk.Overwrite(b.File, to, bytes.AsSpan(0, length));
        return Harm.Headers;
    }

    private static Harm InSnapshot(SimDisk disk, string folder, ref Prng chance)
    {
        var files = disk
            .Paths.Where(p => p.StartsWith(folder + "/", StringComparison.Ordinal) && p.EndsWith(".snapshot", StringComparison.Ordinal))
            .ToList();
        if (files.Count == 0)
            return Harm.None;
        string file = files[^1];
        if (disk.LengthOf(file) == 0)
            return Harm.None;
        Ruin(disk, file, chance.Below(disk.LengthOf(file)), ref chance);
        return Harm.Entries;
    }

    private static Harm InIdentity(SimDisk disk, string folder, ref Prng chance, bool both)
    {
        string file = SimDisk.Directory(folder) + "/identity";
        if (!disk.Paths.Contains(file))
            return Harm.None;
        int slot = (int)chance.Below(2);
        for (int i = 0; i < (both ? 2 : 1); i++)
            disk.FlipBit(file, (slot ^ i) * Limits.BlockBytes + chance.Below(32), (int)chance.Below(8));
        return both ? Harm.Identity : Harm.OneCopy;
    }

    private static void Ruin(SimDisk disk, string file, long at, ref Prng chance)
    {
        if (chance.Chance(0.8))
            disk.FlipBit(file, at, (int)chance.Below(8));
        else
            disk.MakeUnreadable(file, at);
    }

    // Returns the batches that are still needed, except the last one.
    private static List<Found> Below(SimDisk disk, string folder)
    {
        var all = All(disk, folder);
        if (all.Count == 0)
            return [];
        ulong top = all.Keys.Last(),
            needed = all.Values.Max(b => b.Needed);
        return [.. all.Values.Where(b => b.Number < top && b.Number >= needed)];
    }

    private static Found Highest(SimDisk disk, string folder) => All(disk, folder).LastOrDefault().Value;

    private static SortedDictionary<ulong, Found> All(SimDisk disk, string folder)
    {
        var all = new SortedDictionary<ulong, Found>();
        foreach (string path in disk.Paths)
            if (path.StartsWith(folder + "/", StringComparison.Ordinal) && path.EndsWith(".segment", StringComparison.Ordinal))
                Read(path, disk.Peek(path), all);
        return all;
    }

    private static void Read(string path, byte[] bytes, SortedDictionary<ulong, Found> into)
    {
        for (int at = 0; at + FixedBytes <= bytes.Length; at += Limits.BlockBytes)
        {
            var block = bytes.AsSpan(at);
            int length = BinaryPrimitives.ReadInt32LittleEndian(block[KeyBytes..]);
            if (length < FixedBytes || length > block.Length || BinaryPrimitives.ReadInt64LittleEndian(block[36..]) != at)
                continue;
            var header = block[..length].ToArray();
            uint stated = BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(20));
            header.AsSpan(20, 4).Clear();
            if (Crc32C.Of(header) != stated)
                continue;
            int whole = BinaryPrimitives.ReadInt32LittleEndian(block[44..]);
            long back = at + whole - ((length + Limits.BlockBytes - 1) & -Limits.BlockBytes);
            ulong number = BinaryPrimitives.ReadUInt64LittleEndian(block[56..]);
            into[number] = new Found(
                path,
                at,
                back,
                length,
                at + BinaryPrimitives.ReadInt32LittleEndian(block[48..]),
                BinaryPrimitives.ReadInt32LittleEndian(block[52..]),
                number,
                BinaryPrimitives.ReadUInt64LittleEndian(block[76..])
            );
        }
    }
}
