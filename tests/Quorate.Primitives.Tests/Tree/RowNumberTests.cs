using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.Tree;

public sealed class RowNumberTests
{
    private const int Nodes = 1_000;

    [Fact]
    public void Gaps_between_the_row_numbers_of_a_snapshot_need_no_memory()
    {
        var (slice, tree) = (SnapshotWithGaps(gap: 100_000), new DataTree());
        long before = GC.GetAllocatedBytesForCurrentThread();

        tree.BeginRestore();
        Assert.True(tree.RestoreSlice(slice.Written) && tree.EndRestore());

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2 << 20);
        Assert.InRange(tree.Memory.Held, 0, 2 << 20);
    }

    /// <summary>Encodes a random tree, whose rows are in a random order.</summary>
    private static ByteWriter SnapshotWithGaps(int gap)
    {
        var (random, encoder, slice) = (new Random(1), new TreeSnapshotEncoder(Nodes), new ByteWriter());
        var rows = Enumerable
            .Range(1, Nodes)
            .Select(number => (Number: number, Parent: number == 1 ? 0 : random.Next(1, number)))
            .ToArray();
        foreach (var (number, parent) in rows)
            encoder.Measure(NodeOf(number, parent));
        encoder.WriteFirst(slice);
        slice.PatchInt32(16, int.MaxValue); // the limit of the numbers
        random.Shuffle(rows);
        foreach (var (number, parent) in rows)
        {
            var node = NodeOf(number, Spread(parent));
            node.Number = Spread(number);
            TreeSnapshotEncoder.WriteRow(node, slice);
        }
        return slice;

        int Spread(int number) => number <= 1 ? number : number * gap;
    }

    private static TreeSnapshotEncoder.Node NodeOf(int number, int parent) =>
        new()
        {
            Number = number,
            Row = new() { Parent = parent, Access = AccessLists.Open },
            Name = System.Text.Encoding.UTF8.GetBytes(number == 1 ? "" : $"n{number}"),
        };
}
