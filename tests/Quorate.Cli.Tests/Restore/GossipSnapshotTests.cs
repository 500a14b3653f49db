using Quorate.Primitives.Convergent;

namespace Quorate.Cli.Tests.Restore;

public sealed class GossipSnapshotTests
{
    private const int Keys = 12;

    [Fact]
    public void Chunks_of_diverged_replicas_merge_in_any_order_to_what_gossip_would_reach()
    {
        for (int seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            ConvergentState[] replicas = [new(1), new(2), new(3)];
            ConvergentState converged = new(4),
                restored = new(5);
            for (int step = 0; step < 80; step++)
            {
                var (writer, key) = (replicas[random.Next(3)], KeyOf(random.Next(Keys)));
                byte[] change = [.. random.Next(3) == 0 ? writer.Remove(key, null) : writer.Write(key, [(byte)step], step, null)];
                foreach (var receiver in replicas.Where(_ => random.Next(2) == 0).Append(converged))
                {
                    var r = new ByteReader(change);
                    receiver.Merge(ref r);
                }
            }
            byte[][] chunks = [.. replicas.SelectMany(replica => ChunksOf(replica, random.Next(200)))];
            random.Shuffle(chunks);
            Assert.True(Merge(chunks, restored));
            for (int key = 0; key < Keys; key++)
                Assert.Equal(converged.Find(KeyOf(key)), restored.Find(KeyOf(key)));
        }
    }

    [Fact]
    public void Writes_between_chunks_lose_no_entry_and_a_missing_chunk_is_detected()
    {
        ConvergentState live = new(1),
            restored = new(2);
        void Overwrite()
        {
            for (int key = 0; key < Keys; key++)
                live.Write(KeyOf(key), [1], 0, null);
        }
        Overwrite();
        var chunks = new List<byte[]>();
        foreach (byte[] chunk in ChunksOf(live, 100))
        {
            chunks.Add(chunk);
            Overwrite();
        }
        Assert.True(Merge(chunks, restored));
        Assert.Equal(Keys, restored.Count);
        Assert.All(chunks, missing => Assert.False(Merge(chunks.Where(chunk => chunk != missing), new ConvergentState(3))));
        Assert.False(new GossipSnapshot(restored).Merge(chunks[0].AsSpan(..^1)));
    }

    private static byte[] KeyOf(int number) => [(byte)Wire.PrimitiveKind.Map, (byte)number];

    private static bool Merge(IEnumerable<byte[]> chunks, ConvergentState into)
    {
        var snapshot = new GossipSnapshot(into);
        return chunks.All(chunk => snapshot.Merge(chunk)) && snapshot.Complete();
    }

    private static IEnumerable<byte[]> ChunksOf(ConvergentState state, int bytes)
    {
        for (byte[]? cursor = []; cursor is not null; )
        {
            var chunk = new ByteWriter();
            cursor = GossipSnapshot.WriteChunk(state, cursor, bytes, chunk);
            yield return chunk.Written.ToArray();
        }
    }
}
