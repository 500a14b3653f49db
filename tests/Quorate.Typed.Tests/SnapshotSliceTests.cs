using Quorate.Runtime;
using Quorate.Typed.Tests.Support;

namespace Quorate.Typed.Tests;

/// <summary>Checks how much of a snapshot the event loop encodes in one turn (storage.md §4.1).</summary>
public class SnapshotSliceTests
{
    [Fact]
    public void Slices_are_small_while_the_disk_is_behind_and_the_snapshot_still_completes()
    {
        var cluster = new TypedCluster();
        var member = cluster.Leader.Member;
        var client = cluster.Connect();
        for (int number = 1; number <= 45; number++)
            client.Changed(number, "M", [.. Enumerable.Range(0, 50).Select(i => ($"{number}/{i}", (string?)new string('x', 4_096)))]);
        cluster.Network.Until(() => !member.Host!.SnapshotUnderWay);
        client.Changed(46, "M", ("last", "x"));

        bool isAnswered = false;
        member.Host!.AskSnapshot(_ => isAnswered = true);
        // No time passes, so the store's rate limit stops the disk.
        for (int turn = 0; turn < 200; turn++)
        {
            member.BeginTurn(cluster.Network.Now);
            member.Poll(cluster.Network.Now);
        }
        Assert.False(isAnswered);
        cluster.Network.Until(() => isAnswered);

        var lengths = SliceLengths(member);
        Assert.InRange(lengths.Count(static bytes => bytes is > 12_000 and < 24_000), 40, 400);
        Assert.InRange(lengths.Count(static bytes => bytes > 120_000), 20, 70);
        Assert.True(lengths.Sum() > 45 * 50 * 4_096);
    }

    private static List<int> SliceLengths(Member member)
    {
        var lengths = new List<int>();
        var reader = member.Store.Snapshots.OpenForRestore(member.Store.Snapshots.Newest(0));
        while (reader.ReadSlice(out var slice))
            lengths.Add(slice.Length);
        return lengths;
    }
}
