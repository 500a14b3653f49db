using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.Tree;

public sealed class AccessListNumberTests
{
    [Theory, InlineData(1, 300), InlineData(2, 2_000), InlineData(3, 1 << 26)]
    public void Restored_lists_keep_their_numbers_and_need_no_memory_for_the_gaps(int seed, int limit)
    {
        var random = new Random(seed);
        var lists = new AccessLists();
        var held = new Dictionary<int, byte[]>();
        long before = GC.GetAllocatedBytesForCurrentThread();
        foreach (int number in Enumerable.Range(0, 200).Select(_ => random.Next(AccessLists.ReadOnly + 1, limit)).Distinct())
        {
            Assert.True(lists.Restore(number, ListOf(number)));
            Assert.False(lists.Restore(number, ListOf(-number)));
            if (random.Next(4) > 0 && held.TryAdd(number, ListOf(number)))
                lists.Hold(number);
        }
        lists.EndRestore();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1 << 20);

        for (int step = 0; step < 2_000; step++)
        {
            held.Add(lists.Intern(ListOf(limit + step)), ListOf(limit + step)); // throws if the number is in use
            if (random.Next(2) == 0 && held.Keys.ElementAt(random.Next(held.Count)) is var released && held.Remove(released))
                lists.Release(released);
        }

        Assert.Equal(held.Count + AccessLists.ReadOnly, lists.Count);
        Assert.All(held, list => Assert.True(list.Key < lists.Limit && lists.IsLive(list.Key) && lists.Intern(list.Value) == list.Key));
    }

    private static byte[] ListOf(int id)
    {
        var w = new ByteWriter();
        TreeRequests.Acls(w, 1);
        TreeRequests.Acl(w, TreePerms.All, "sasl"u8, BitConverter.GetBytes(id));
        return w.Written.ToArray();
    }
}
