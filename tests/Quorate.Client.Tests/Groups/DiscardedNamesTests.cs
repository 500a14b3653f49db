using System.Runtime.CompilerServices;

namespace Quorate.Client.Tests.Groups;

/// <summary>Tests that a client keeps nothing for names that its application no longer uses.</summary>
[Trait("Tier", "Slow")]
public sealed class DiscardedNamesTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Fact]
    public async Task A_deleted_group_is_released_and_one_in_use_keeps_its_route()
    {
        await using var client = member.Connect();
        var (deleted, used) = (await UseGroupAsync(client, "deleted"), await UseGroupAsync(client, "used"));
        await client.Groups.DeleteAsync("deleted");

        await WaitUntilCollectedAsync(deleted, client.GetGroup);

        Assert.True(used.IsAlive);
    }

    [Fact]
    public async Task An_id_generator_is_released_unless_the_application_refers_to_it()
    {
        await using var client = member.Connect();
        var kept = client.GetIdGenerator("kept");

        await WaitUntilCollectedAsync(WeakOf(() => client.GetIdGenerator("discarded")), client.GetIdGenerator);

        Assert.Same(kept, client.GetIdGenerator("kept"));
    }

    [Fact]
    public async Task The_connection_to_a_missing_gossip_group_ends_and_a_later_call_creates_another()
    {
        await using var client = (ConnectedClient)member.Connect(seconds: 2);
        var flag = client.GetGossip("later").GetFlag("up");
        var connection = client.GetGossipConnection("later");
        await Assert.ThrowsAsync<QuorateException>(() => flag.GetAsync());
        connection.EndUse();

        await Wait.UntilAsync(() => connection.HasEnded);

        await client.Groups.CreateAsync("later", new QuorateGroupOptions { Protocol = "gossip" });
        Assert.False(await flag.GetAsync());
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference WeakOf(Func<object> get) => new(get());

    private static async Task<WeakReference> UseGroupAsync(QuorateClient client, string name)
    {
        await client.Groups.CreateAsync(name, new QuorateGroupOptions { Partitions = 1, Storage = "memory" });
        await client.GetGroup(name).GetCounter("n").IncrementAsync();
        return WeakOf(() => client.GetGroup(name));
    }

    private static Task WaitUntilCollectedAsync(WeakReference discarded, Func<string, object> get) =>
        Wait.UntilAsync(() =>
        {
            for (int i = 0; i < 20; i++)
                get($"{Guid.NewGuid():N}");
            GC.Collect();
            return !discarded.IsAlive;
        });
}
