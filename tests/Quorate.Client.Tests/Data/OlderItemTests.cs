namespace Quorate.Client.Tests.Data;

public sealed class OlderItemTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Fact]
    public async Task Only_a_set_with_items_of_an_earlier_type_is_reported()
    {
        await using var logged = new LoggedClient(member.Address);
        await logged.Client.GetSet<ZonedHost>("current").AddAsync(new("a", null));
        await logged.Client.GetSet<Host>("changed").AddAsync(new("a"));

        foreach (string name in (string[])["current", "changed", "changed"])
            Assert.False(await logged.Client.GetSet<ZonedHost>(name).ContainsAsync(new("b", null)));

        await AssertReportedAsync(logged, "changed");
    }

    [Fact]
    public async Task A_multimap_is_reported()
    {
        await using var logged = new LoggedClient(member.Address);
        await logged.Client.GetMultimap<int, Host>("racks").AddAsync(1, new("a"));

        Assert.False(await logged.Client.GetMultimap<int, ZonedHost>("racks").ContainsAsync(1, new("a", null)));

        await AssertReportedAsync(logged, "racks");
    }

    [Fact]
    public async Task A_transaction_in_a_group_that_is_partitioned_by_key_reports_no_direct_call()
    {
        await using var logged = new LoggedClient(member.Address);
        await logged.Client.Groups.CreateAsync(
            "keyed",
            new QuorateGroupOptions
            {
                Partitions = 2,
                PartitionBy = QuoratePartitionBy.Key,
                Storage = "memory",
            }
        );
        var group = logged.Client.GetGroup("keyed");
        for (int i = 0; i < 20; i++)
            await group.GetSet<Host>("seen").AddAsync(new($"{i}"));

        await group.TransactAsync(
            async (transaction, token) =>
            {
                Assert.False(await transaction.ContainsAsync(group.GetSet<ZonedHost>("seen"), new("0", null), token));
                await AssertReportedAsync(logged, "seen");
                transaction.Add(group.GetSet<ZonedHost>("seen"), new("0", null));
            }
        );

        Assert.Single(await logged.WarningsAsync());
    }

    [Fact]
    public async Task A_transaction_that_removes_and_adds_an_older_item_converts_it()
    {
        await using var logged = new LoggedClient(member.Address);
        await logged.Client.GetSet<Host>("converted").AddAsync(new("a"));
        var set = logged.Client.GetSet<ZonedHost>("converted");
        var item = await set.ReadAllAsync().SingleAsync();

        await logged.Client.TransactAsync(
            (transaction, _) =>
            {
                transaction.Remove(set, item);
                transaction.Add(set, item);
                return Task.CompletedTask;
            }
        );

        Assert.True(await set.ContainsAsync(item));
        Assert.Equal(1, await set.CountAsync());
    }

    [Fact]
    public async Task An_item_that_is_only_escaped_differently_after_reading_has_the_same_shape()
    {
        await using var logged = new LoggedClient(member.Address);
        var items = ((ConnectedSet<Tagged>)logged.Client.GetSet<Tagged>("tags")).Items;
        Assert.False(items.HasChangedShape(items.BytesOf(new("plain")))); // only the first value of a type is read back when it is written

        Assert.False(items.HasChangedShape(items.BytesOf(new(new DateTimeOffset(2020, 1, 1, 0, 0, 0, TimeSpan.FromHours(2))))));
    }

    [Fact]
    public async Task An_older_item_whose_getter_throws_does_not_fail_the_removal_of_another()
    {
        await using var logged = new LoggedClient(member.Address);
        await logged.Client.GetSet<Host>("throwing").AddAsync(new("a"));

        Assert.False(await logged.Client.GetSet<LocatedHost>("throwing").RemoveAsync(new("b", "eu")));
    }

    private static async Task AssertReportedAsync(LoggedClient logged, string name)
    {
        await Wait.UntilAsync(async () => (await logged.WarningsAsync()).Length > 0);
        Assert.Matches($"\"{name}\".* were stored with other properties", Assert.Single(await logged.WarningsAsync()));
    }

    private sealed record Host(string Name);

    private sealed record ZonedHost(string Name, string? Zone);

    private sealed record Tagged(object Tag);

    private sealed record LocatedHost(string Name, string Zone)
    {
        public string Region => Zone[..2];
    }
}
