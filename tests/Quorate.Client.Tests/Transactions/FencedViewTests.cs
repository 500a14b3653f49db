namespace Quorate.Client.Tests.Transactions;

/// <summary>A transaction checks the fence of every view that it uses, also if it uses the same entry through another view.</summary>
[Trait("Tier", "Slow")]
public class FencedViewTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly string[] s_uses =
    [
        "add twice",
        "set twice",
        "add and remove",
        "read again",
        "read own write",
        "read a counter again",
        "two grants",
        "two locks",
        "queue",
    ];

    [Theory, InlineData("default"), InlineData("far")]
    public async Task Every_fence_is_checked_and_only_that_of_an_earlier_holder_refuses(string groupName)
    {
        using var end = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await using var client = member.Connect(seconds: 20);
        if (groupName != "default")
            await client.Groups.CreateAsync(groupName, new QuorateGroupOptions { Partitions = 1 }, end.Token);
        var group = client.GetGroup(groupName);
        var first = await client.GetLock(groupName).AcquireAsync(end.Token);
        var stale = new Fence(first.Fence.Name, first.Fence.Token);
        await first.DisposeAsync();
        await using var current = await client.GetLock(groupName).AcquireAsync(end.Token);
        await using var other = await client.GetLock($"{groupName}-other").AcquireAsync(end.Token);
        await group.GetCounter("seen").FencedBy(current).GetAsync(end.Token);
        var commits = client.GetCounter($"{groupName}-commits"); // in the root, so that a transaction in "far" spans partitions
        Task<bool> RunAsync(string use, Fence fence) =>
            client.TransactAsync(
                async (transaction, token) =>
                {
                    await UseAsync(use, transaction, group, fence, use == "two locks" ? other.Fence : current.Fence, token);
                    transaction.Add(commits, 1);
                    return true;
                },
                end.Token
            );

        foreach (string use in s_uses)
        {
            Assert.Equal((use, true), (use, await Record.ExceptionAsync(() => RunAsync(use, stale)) is QuorateLostException));
            Assert.Equal((use, true), (use, await Record.ExceptionAsync(() => RunAsync(use, first.Fence)) is QuorateLostException));
            await RunAsync(use, current.Fence);
        }
        Assert.Equal(s_uses.Length, await commits.GetAsync(end.Token));
        Assert.Equal(101, await group.GetCounter("add twice").GetAsync(end.Token));
        Assert.Equal(2, await group.GetMap<int, int>("set twice").GetValueOrDefaultAsync(1, end.Token));
        Assert.Equal(1, await group.GetWorkQueue<int>("queue").CountAsync(end.Token));

        // Without any write, and with a single entry read.
        await Assert.ThrowsAsync<QuorateLostException>(() =>
            client.TransactAsync(
                async (transaction, token) =>
                {
                    await UseAsync("read again", transaction, group, stale, current.Fence, token);
                    return true;
                },
                end.Token
            )
        );
    }

    private static async Task UseAsync(
        string use,
        QuorateTransaction transaction,
        QuorateGroup group,
        Fence fence,
        Fence held,
        CancellationToken token
    )
    {
        var (counter, map, set) = (group.GetCounter(use), group.GetMap<int, int>(use), group.GetSet<int>(use));
        switch (use)
        {
            case "add twice":
                transaction.Add(counter.FencedBy(fence), 100);
                transaction.Add(counter, 1);
                break;
            case "set twice":
                transaction.Set(map.FencedBy(fence), 1, 1);
                transaction.Set(map, 1, 2);
                break;
            case "add and remove":
                transaction.Add(set.FencedBy(fence), 1);
                transaction.Remove(set, 1);
                break;
            case "read again":
                await transaction.GetAsync(map, 1, token);
                await transaction.GetAsync(map.FencedBy(fence), 1, token);
                break;
            case "read own write":
                transaction.Add(set, 1);
                await transaction.ContainsAsync(set.FencedBy(fence), 1, token);
                break;
            case "read a counter again":
                await transaction.GetAsync(counter, token);
                await transaction.GetAsync(counter.FencedBy(fence), token);
                break;
            case "two grants" or "two locks":
                transaction.Set(map.FencedBy(held), 1, 1);
                transaction.Set(map.FencedBy(fence), 1, 2);
                transaction.Set(map.FencedBy(held), 1, 3);
                break;
            default:
                transaction.Add(group.GetWorkQueue<int>(use).FencedBy(fence), 1);
                break;
        }
    }
}
