using Quorate.Primitives.Convergent;

namespace Quorate.Primitives.Tests.Convergent;

/// <summary>Checks that a gossip replica reports and releases the memory of deleted entries.</summary>
public class ConvergentMemoryTests
{
    private static byte[] KeyOf(int number) => [5, .. BitConverter.GetBytes(number)];

    [Fact]
    public void Deleted_values_count_until_compaction_releases_them()
    {
        var (state, other) = (new ConvergentState(1), new ConvergentState(2));
        for (int key = 0; key < 10_000; key++)
            Replicate(state.Write(KeyOf(key), new byte[500], 1, null));
        for (int key = 0; key < 10_000; key++)
            if (key % 100 > 0)
                Replicate(state.Remove(KeyOf(key), null));
        Assert.InRange(state.UnusedBytes, 5_000_000, 9_000_000);
        for (int steps = 0; state.Compact(); steps++)
            Assert.True(steps < 1_000);
        Assert.InRange(state.UnusedBytes, 0, 300_000);
        for (int key = 0; key < 10_000; key++)
            Assert.True(state.Find(KeyOf(key)).SequenceEqual(other.Find(KeyOf(key))));

        void Replicate(ReadOnlySpan<byte> change)
        {
            var r = new ByteReader(change);
            Assert.True(other.Merge(ref r));
        }
    }

    [Theory, InlineData(16, ChangedKeys.Max), InlineData(4_096, ChangedKeys.MaxLongBytes / 4_096)]
    public void Changed_keys_are_limited_by_count_and_by_bytes(int keyBytes, int kept)
    {
        var changed = new ChangedKeys(1);
        changed.Begin();
        for (int i = 0; i < 10_000; i++)
            changed.Add(new byte[keyBytes]);
        Assert.True(changed.Has(changed.End - kept));
        Assert.Equal(keyBytes, changed[changed.End - kept].Length);
        Assert.False(changed.Has(changed.End - kept - 1));
    }
}
