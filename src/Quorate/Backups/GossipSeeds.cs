using Quorate.Primitives.Convergent;
using Quorate.Storage;
using Quorate.Typed.Gossip;
using Quorate.Wire;

namespace Quorate.Backups;

/// <summary>Saves a restored gossip group, and loads it into a member. The first record names the group; the others are chunks.</summary>
internal static class GossipSeeds
{
    private const int ChunkBytes = 4 * 1024 * 1024;

    public static void Save(SeedFile file, GroupRow group, ConvergentState state)
    {
        var record = new ByteWriter();
        record.Text(group.Name);
        record.UInt32(group.Epoch);
        file.Append(record.Written);
        for (byte[]? cursor = []; cursor is not null; file.Append(record.Written))
        {
            record.Clear();
            cursor = GossipSnapshot.WriteChunk(state, cursor, ChunkBytes, record);
        }
        file.Finish();
    }

    public static void Load(SeedFile file, GossipGroups groups)
    {
        var r = new ByteReader(file.Read());
        var snapshot = new GossipSnapshot(groups.Restore(r.Text(), r.UInt32()));
        for (var chunk = file.Read(); !chunk.IsEmpty; chunk = file.Read())
            if (!snapshot.Merge(chunk))
                throw file.Damaged();
        if (!snapshot.Complete())
            throw file.Damaged();
    }
}
