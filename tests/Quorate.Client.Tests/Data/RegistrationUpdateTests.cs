using Quorate.Wire;

namespace Quorate.Client.Tests.Data;

/// <summary>Tests the invariant LatestIsRegistered (primitives.md §20), and the warning about an overwritten registration.</summary>
public sealed class RegistrationUpdateTests(KeyedMemberFixture member) : IClassFixture<KeyedMemberFixture>, IAsyncLifetime
{
    private readonly string _name = Guid.NewGuid().ToString("n");

    private LoggedClient Own { get; } = new(member.Address);

    private QuorateClient Other { get; } = QuorateClient.Create(member.Address);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Own.DisposeAsync();
        await Other.DisposeAsync();
    }

    private QuorateMap<int, int> MapOf(QuorateClient client, string group = "default") => client.GetGroup(group).GetMap<int, int>(_name);

    [Theory, InlineData("default"), InlineData("keyed")]
    public async Task The_last_update_wins_and_the_disposal_removes_it(string group)
    {
        var map = MapOf(Own.Client, group);
        await using var cache = map.CreateCache();
        var entry = await map.RegisterUpdatableAsync(1, 0);
        await cache.GetAsync(1);
        await Task.WhenAll(Enumerable.Range(1, 2_000).Select(value => entry.UpdateAsync(value)));
        Assert.Equal(2_000, (await cache.GetAsync(1))!.Value);

        var racing = entry.UpdateAsync(7);
        await entry.DisposeAsync();
        Assert.True(await Record.ExceptionAsync(() => racing) is null or ObjectDisposedException);
        await Wait.UntilAsync(async () => !await map.ContainsKeyAsync(1));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => entry.UpdateAsync(8));
        Assert.Empty(await Own.WarningsAsync());
    }

    [Fact]
    public async Task An_updated_entry_ends_with_its_client()
    {
        var entry = await MapOf(Other).RegisterUpdatableAsync(1, 1);
        await entry.UpdateAsync(70);
        await Other.DisposeAsync();
        await Wait.UntilAsync(async () => !await MapOf(Own.Client).ContainsKeyAsync(1));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => entry.UpdateAsync(8));
    }

    [Fact]
    public async Task A_refused_update_leaves_the_registration_as_it_was()
    {
        await using var disks = new FullDiskProxy(member.Address) { AreFull = false, Operation = (byte)DataOperation.Change };
        await using var client = QuorateClient.Create(disks.Address);
        var map = client.GetMap<int, byte[]>(_name);
        var entry = await map.RegisterUpdatableAsync(1, [1]);
        await Assert.ThrowsAsync<ArgumentException>(() => entry.UpdateAsync(new byte[5_000_000]));
        disks.AreFull = true;
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => entry.UpdateAsync([2]));
        disks.AreFull = false;
        Assert.Equal([1], (await map.GetAsync(1))!.Value);
        await entry.UpdateAsync([3]);
        await entry.DisposeAsync();
        Assert.Null(await map.GetAsync(1));
    }

    [Fact]
    public async Task An_update_is_fenced_like_its_registration()
    {
        var map = MapOf(Own.Client);
        var grant = await Own.Client.GetLock(_name).AcquireAsync();
        var entry = await map.FencedBy(grant).RegisterUpdatableAsync(1, 1);
        await grant.DisposeAsync();
        await Assert.ThrowsAsync<QuorateLostException>(() => entry.UpdateAsync(2));
        Assert.Equal(1, await map.GetValueOrDefaultAsync(1));
        await entry.DisposeAsync();
        Assert.Null(await map.GetAsync(1));
    }

    [Theory, InlineData("set"), InlineData("update"), InlineData("batch")]
    public async Task Only_a_write_over_a_current_registration_of_the_same_client_warns(string write)
    {
        var map = MapOf(Own.Client);
        await using var entry = await map.RegisterAsync(1, 1);
        await (await map.RegisterAsync(2, 1)).DisposeAsync();
        await map.SetAsync(2, 2);
        await map.TryAddAsync(1, 2);
        await MapOf(Own.Client, "keyed").SetAsync(1, 2);
        Assert.Empty(await Own.WarningsAsync());

        await (
            write switch
            {
                "set" => MapOf(Own.Client).SetAsync(1, 70),
                "update" => map.UpdateAsync(1, static _ => 70),
                _ => map.SetManyAsync([new(1, 70)]),
            }
        );
        await Own.AssertWarnedOnceAsync("RegisterUpdatableAsync");
    }
}
