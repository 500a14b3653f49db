using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.Tree;

public sealed class AccessListNumberTests
{
    [Theory, InlineData(1, 300), InlineData(2, 2_000), InlineData(3, int.MaxValue)]
    public void Restored_lists_need_no_memory_for_the_gaps_between_their_numbers(int seed, int limit)
    {
        var (random, lists) = (new Random(seed), new AccessLists());
        int[] numbers = [.. Enumerable.Range(0, 200).Select(_ => random.Next(1, limit)).Distinct()];
        long before = GC.GetAllocatedBytesForCurrentThread();
        var restored = new RestoredLists(lists, numbers.Length, new TurnMeter());
        Assert.All(numbers, number => Assert.True(Read(restored, number)));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1 << 20);
        Assert.True(restored.IsComplete);

        int[] used = [.. numbers.Where(_ => random.Next(4) > 0)];
        Array.ForEach(used, number => lists.Hold(restored.Find(number)));
        while (restored.ReleaseSome()) { }

        Assert.Equal(used.Length + AccessLists.ReadOnly, lists.Count);
        Assert.All(used, number => Assert.Equal(ListOf(number), lists.BytesOf(restored.Find(number))));
    }

    [Fact]
    public void A_number_that_is_repeated_or_not_positive_is_malformed()
    {
        var restored = new RestoredLists(new AccessLists(), 3, new TurnMeter());
        Assert.True(Read(restored, 7));
        Assert.False(Read(restored, 7));
        Assert.False(Read(restored, 0));
        Assert.Equal(0, restored.Find(8));
    }

    private static bool Read(RestoredLists into, int number)
    {
        var w = new ByteWriter();
        w.Int32(number);
        w.Sized(ListOf(number));
        var r = new ByteReader(w.Written);
        return into.Read(ref r);
    }

    private static byte[] ListOf(int id)
    {
        var w = new ByteWriter();
        TreeRequests.Acls(w, 1);
        TreeRequests.Acl(w, TreePerms.All, "sasl"u8, BitConverter.GetBytes(id));
        return w.Written.ToArray();
    }
}
