using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Http.Coordination;
using Quorate.Http.Data;
using Quorate.Primitives.Inventory;
using Quorate.Wire;

namespace Quorate.Browser.Tests.Coordination;

[Collection(nameof(CoordinationCluster))]
public sealed class CoordinationApiTests(CoordinationCluster cluster)
{
    [Fact]
    public async Task Pages_list_each_lock_waiter_and_session_of_all_groups_once_and_in_order()
    {
        await using var client = cluster.Connect("pager");
        string[] names = [.. Enumerable.Range(10, 60).Select(i => $"paged-{i}")];
        QuorateGroup[] groups = [client, client.GetGroup("shop")];
        var grants = await Task.WhenAll(groups.SelectMany(group => names.Select(name => group.GetLock(name).AcquireAsync())));
        var locks = await cluster.ReadAllAsync("locks?search=PAGED-&limit=21", page => page["locks"]);
        Assert.Equal(names.SelectMany(name => new[] { name, name }), locks.Select(one => (string)one["name"]!));

        var sessions = await cluster.ReadAllAsync("clients?search=pager&limit=2", page => page["clients"]);
        Assert.Equal(["default", "shop", "shop", "shop", "shop"], sessions.Select(one => (string)one["group"]!));
        var held = await cluster.ReadAllAsync($"client?session={sessions[0]["id"]}&limit=7", page => page["session"]!["resources"]);
        Assert.Equal(names, held.Select(one => (string)one["name"]!));

        var permits = Enumerable.Range(0, 7).Select(_ => client.GetSemaphore("slots", 2).AcquireAsync()).ToList();
        await cluster.WaitForWaitersAsync("kind=semaphore&name=slots", 5);
        var requests = await cluster.ReadAllAsync("lock?kind=semaphore&name=slots&limit=3", page => page["requests"]);
        Assert.Equal([null, null, 1, 2, 3, 4, 5], requests.Select(one => (int?)one["place"]));
        GC.KeepAlive((grants, permits)); // a collected grant is released
    }

    [Fact]
    public async Task The_work_of_a_read_does_not_depend_on_the_number_of_locks()
    {
        await using QuorateClient holder = cluster.Connect("many"),
            waiter = cluster.Connect("waiter");
        await holder.Groups.CreateAsync("many", new QuorateGroupOptions { Partitions = 1, Replicas = 1 });
        var group = holder.GetGroup("many");
        var grants = await Task.WhenAll(
            Enumerable.Range(0, CoordinationListing.MaxPrimitives).Select(i => group.GetLock($"a{i}").AcquireAsync())
        );
        var request = new CoordinationRequest(new DefaultHttpContext(), (ConnectedClient)holder);
        var partition = await request.Sessions.PartitionOfAsync("z", "many", default);
        Task<CoordinationPage> ReadAsync(CoordinationQuery query) =>
            request.ReadAsync(partition, InventoryOperation.Locks, "-", query, default);
        var (search, contended) = (request.Query with { Search = "z" }, request.Query with { IsContended = true });
        Assert.Empty((await ReadAsync(search)).Next);

        var grant = await group.GetLock("z").AcquireAsync();
        var next = waiter.GetGroup("many").GetLock("z").AcquireAsync();
        await cluster.WaitForWaitersAsync("group=many&name=z", 1);
        Assert.True(await ReadAsync(search) is { Locks: [], Next: not [], Examined: CoordinationListing.MaxPrimitives });
        Assert.Single(await cluster.ReadAllAsync("locks?group=many&search=z", page => page["locks"]));
        Assert.Equal(request.Query.Max, (await ReadAsync(request.Query)).Examined);
        Assert.Equal(1, (await ReadAsync(contended)).Examined);

        var found = Assert.Single((await ReadAsync(contended)).Locks);
        long since = found.Oldest!.SinceMillis;
        Assert.Single((await ReadAsync(contended with { GrantedBy = since })).Locks);
        Assert.Empty((await ReadAsync(contended with { GrantedBy = since - 1 })).Locks);
        bool IsStuckAfter(int millis) =>
            new CoordinationJson([], DateTimeOffset.FromUnixTimeMilliseconds(since + millis)).Of(partition, found).Stuck;
        Assert.Equal((false, true), (IsStuckAfter(CoordinationJson.StuckMillis - 1), IsStuckAfter(CoordinationJson.StuckMillis)));

        await grant.DisposeAsync();
        await next;
        Assert.Equal(0, (await ReadAsync(contended)).Examined);
        await holder.Groups.DeleteAsync("many");
        GC.KeepAlive(grants);
    }

    [Fact]
    public async Task A_search_is_bounded_and_a_failed_partition_does_not_hide_the_others()
    {
        var reads = new Quorate.Http.Data.PartialReads(default);
        var page = new MergedPage<string>(10, reads, (partition, from, _, _) => Task.FromResult<PartialPage<string>>(
                partition.Number switch
                {
                    0 => new([], [(byte)(from[0] + 1)], 1),
                    1 => new([([0], "before the gap"), ([200], "after the gap")], [], 2),
                    _ => throw new QuorateUnavailableException("no quorum"),
                }
            ));
        await page.FillAsync([.. Enumerable.Range(0, 3).Select(number => new PartitionSessions(null!, "shop", number))], [0]);
        Assert.Equal(["before the gap"], page.Items);
        Assert.InRange(Assert.Single(page.Next), 1, MergedPage<string>.MaxRefills + 1);
        Assert.Equal("no quorum", Assert.Single(reads.Unavailable).Reason);
    }

    [Fact]
    public async Task A_search_through_long_names_ends_its_page_early()
    {
        const int length = 256,
            perPage = CoordinationListing.MaxSearched / length;
        await using var holder = cluster.Connect(new string('é', length - 4));
        await holder.Groups.CreateAsync("long", new QuorateGroupOptions { Partitions = 1, Replicas = 1 });
        var group = holder.GetGroup("long");
        var grants = await Task.WhenAll(Enumerable.Range(0, perPage + 1).Select(i => group.GetLock($"é{i:d3}").AcquireAsync()));
        var request = new CoordinationRequest(new DefaultHttpContext(), (ConnectedClient)holder);
        var partition = await request.Sessions.PartitionOfAsync("z", "long", default);
        var query = request.Query with { Search = new string('é', 255) + "x" };
        Assert.Equal(perPage, (await request.ReadAsync(partition, InventoryOperation.Locks, "-", query, default)).Examined);
        Assert.Single(await cluster.ReadAllAsync($"locks?group=long&search=É{perPage}", page => page["locks"]));
        await Task.WhenAll(grants.Select(grant => grant.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task Parameters_are_checked_at_their_limits()
    {
        (string, int)[] cases =
        [
            ("locks?limit=200", 200),
            ("locks?limit=201", 400),
            ("locks?limit=0", 400),
            ("locks?kind=map", 400),
            ("locks?show=x", 400),
            ("locks?search=" + new string('a', 512), 200),
            ("locks?search=" + new string('a', 513), 400),
            ("locks?group=none", 404),
            ("locks?from=x", 400),
            ("lock", 400),
            ("lock?name=a%00", 400),
            ("lock?name=a&from=ff", 200),
            ("queue?name=a&kind=lock", 400),
            ("queue?name=a&kind=queue&from=ffffffffffffffff", 200),
            ("clients?from=00", 400),
            ("client?session=7", 400),
            ("client?session=0x7@999", 200),
            ("client?session=0x7&from=00", 400),
        ];
        foreach (var (route, status) in cases)
            Assert.Equal((route, status), (route, (int)await cluster.SendAsync(HttpMethod.Get, "coordination/" + route)));
        Assert.Equal(HttpStatusCode.PreconditionFailed, await cluster.SendAsync(HttpMethod.Delete, "queues/a/dead?digest="));
        var ids = AsyncEnumerable.Repeat(1L, QueueApi.MaxDigested);
        Assert.Equal(QueueApi.MaxDigested, (await QueueApi.DigestAsync(ids)).Ids.Count);
        await Assert.ThrowsAsync<FormatException>(() => QueueApi.DigestAsync(ids.Append(2)));
        Assert.Equal(HttpStatusCode.NotFound, await cluster.SendAsync(HttpMethod.Get, "queues/a/items/1"));
    }

    [Fact]
    public async Task Only_a_client_with_the_name_of_a_members_HTTP_client_needs_a_search()
    {
        await using QuorateClient client = cluster.Connect("HTTP of café"),
            member = cluster.Connect("HTTP of [::1]:2181");
        await member.GetCounter("namesake").AddAsync(1);
        await client.GetCounter("namesake").AddAsync(1);
        Assert.NotEmpty(await cluster.ReadAllAsync("clients?search=CAFÉ", page => page["clients"]));
        Assert.NotEmpty(await cluster.ReadAllAsync("clients?search=[::1]:2181", page => page["clients"]));
        var names = (await cluster.ReadAllAsync("clients?group=default", page => page["clients"])).Select(one => (string)one["client"]!);
        Assert.Equal(["HTTP of café"], names.Where(name => name.StartsWith("HTTP of", StringComparison.Ordinal)));
    }
}
