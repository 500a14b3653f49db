using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Quorate.Contract.Tests.Client;

/// <summary>
/// docs/build/client.md. Outages are in <see cref="OutageTests"/> and <see cref="FailoverTests"/>, the largest key and write in
/// <see cref="Primitives.MapLimitsTests"/>, and the 100,000 remembered fences in Interop's FenceTests.
/// </summary>
[Trait("Tier", Tier.FullOnNet8)]
public sealed class ClientTests(SharedCluster shared) : SharedClusterTest(shared)
{
    [Theory, MemberData(nameof(Groups))]
    public async Task A_name_belongs_to_its_kind(string group)
    {
        var client = Connect(group);
        await using var mutex = await client.GetLock(Name).AcquireAsync(Stop);
        await using var leader = await client.GetElection(Name).CampaignAsync(Stop);
        await client.GetCounter(Name).SetAsync(7, Stop);
        Assert.Null(await client.GetVariable<long>(Name).GetAsync(Stop));
        Assert.Equal((0, 1), (await client.GetMap<string, long>(Name).CountAsync(Stop), await client.GetIdGenerator(Name).NextAsync(Stop)));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_read_by_a_later_holder_shuts_an_earlier_holder_out_of_every_primitive(string group)
    {
        var (client, delegated) = (Connect(group), Connect(group));
        string data = Names.ApartFrom(Name);
        var old = await client.GetLock(Name).AcquireAsync(Stop);
        var stale = new Fence(old.Fence.Name, old.Fence.Token);
        foreach (var write in FencedWrites(delegated, data, stale))
            await write();
        await old.DisposeAsync();
        await Assert.ThrowsAsync<QuorateLostException>(() => client.GetCounter(data).FencedBy(old).IncrementAsync(Stop));

        await using var current = await client.GetLock(Name).AcquireAsync(Stop);
        Assert.Equal(1, await client.GetCounter(data).FencedBy(current).GetAsync(Stop));
        foreach (var write in FencedWrites(delegated, data, stale))
            await Assert.ThrowsAsync<QuorateLostException>(write);
        foreach (var write in FencedWrites(client, data, current))
            await write();
        Assert.Equal(2, await client.GetCounter(data).GetAsync(Stop));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_token_that_was_never_issued_is_refused_and_does_not_shut_out_the_holder(string group)
    {
        var client = Connect(group);
        var counter = client.GetCounter(Names.ApartFrom(Name));
        await using var grant = await client.GetLock(Name).AcquireAsync(Stop);
        Fence[] invalid = [new(grant.Fence.Name, long.MaxValue), new($"lock@missing/{Name}", 1)];
        foreach (var fence in invalid)
            await Assert.ThrowsAsync<InvalidOperationException>(() => counter.FencedBy(fence).IncrementAsync(Stop));
        Assert.Equal(1, await counter.FencedBy(grant).IncrementAsync(Stop));
    }

    [Fact]
    public async Task Calls_end_with_the_documented_exceptions()
    {
        var client = Connect();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => client.GetLock(Name).AcquireAsync(new CancellationToken(true)));
        var missing = await Assert.ThrowsAnyAsync<QuorateException>(() => client.GetGroup("missing").GetCounter(Name).GetAsync(Stop));
        Assert.Contains("groups create", missing.Message);
        Assert.Throws<QuorateConfigurationException>(() => QuorateClient.Create($"{Cluster.Servers};colour=blue"));
        await client.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.GetCounter(Name).GetAsync(Stop));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_name_has_at_most_512_bytes_of_utf8(string group)
    {
        var client = Connect(group);
        string longest = Name + new string('é', (512 - Name.Length) / 2);
        await (await client.GetLock(longest).AcquireAsync(Stop)).DisposeAsync();
        await using var grant = await client.GetLock(Names.Text(group == "default" ? 512 : 511 - group.Length, Name)).AcquireAsync(Stop);
        foreach (var write in FencedWrites(client, longest, grant))
            await write();
        Assert.Throws<ArgumentException>(() => client.GetLock(longest + "x"));
        await Connect(options => options.ClientName = longest).ConnectAsync(Stop);
        Assert.Throws<QuorateConfigurationException>(() => Connect(options => options.ClientName = longest + "x"));
        foreach (var write in FencedWrites(client, longest + "x", grant))
            await Assert.ThrowsAsync<ArgumentException>(write);
    }

    [Fact]
    public async Task The_names_of_a_lock_and_its_group_have_at_most_511_bytes_in_a_fence()
    {
        var client = Connect(SharedCluster.Group);
        await using var longest = await client.GetLock(Names.Text(511 - SharedCluster.Group.Length, Name)).AcquireAsync(Stop);
        await using var tooLong = await client.GetLock(Names.Text(512 - SharedCluster.Group.Length, Name)).AcquireAsync(Stop);
        Assert.Equal(1, await client.GetCounter(Name).FencedBy(longest).IncrementAsync(Stop));
        Assert.Throws<ArgumentException>(() => client.GetCounter(Name).FencedBy(tooLong));
    }

    [Theory, MemberData(nameof(SampleGroups))]
    public async Task A_request_larger_than_a_frame_fails_alone_and_the_connection_stays(string group)
    {
        var log = new ClientLog();
        var client = Connect(options => options.LoggerFactory = log).GetGroup(group);
        var map = client.GetMap<string, string>(Name);
        string huge = Names.Text(5_000_000);
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        var stop = timeout.Token;
        await Assert.ThrowsAsync<ArgumentException>(() => map.RegisterAsync("key", huge, stop));
        await Assert.ThrowsAsync<ArgumentException>(() => map.GetAsync(huge, stop));
        await Assert.ThrowsAsync<InvalidOperationException>(() => client.GetElection(Name, huge).CampaignAsync(stop));
        await Assert.ThrowsAsync<ArgumentException>(() => map.FollowAsync(huge, stop).FirstAsync(stop).AsTask());
        await Assert.ThrowsAsync<ArgumentException>(() => map.Until(huge).WatchAsync(stop).FirstAsync(stop).AsTask());
        await map.SetAsync("key", "value", Stop);
        Assert.Equal(0, log.Count(2001));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task Writes_beyond_1024_wait_and_take_effect_once(string group)
    {
        var counter = Connect(group).GetCounter(Name);
        long[] values = await Task.WhenAll(Enumerable.Range(0, 3000).Select(_ => counter.IncrementAsync(Stop)));
        Assert.Equal((3000, 3000), (values.Distinct().Count(), await counter.GetAsync(Stop)));
    }

    [Fact]
    public async Task Calls_are_measured_and_traced_under_the_documented_names()
    {
        var measured = new ConcurrentQueue<string>();
        using var meters = new MeterListener();
        meters.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name == QuorateClient.TelemetryName)
                listener.EnableMeasurementEvents(instrument);
        };
        meters.SetMeasurementEventCallback<double>(
            (instrument, _, tags, _) =>
                measured.Enqueue($"{instrument.Name} {tags.ToArray().Single(tag => tag.Key == "db.operation.name").Value}")
        );
        meters.Start();
        var spans = new ConcurrentQueue<Activity>();
        using var traces = new ActivityListener
        {
            ShouldListenTo = source => source.Name == QuorateClient.TelemetryName,
            ActivityStopped = spans.Enqueue,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
        };
        ActivitySource.AddActivityListener(traces);

        var client = Connect();
        await using var grant = await client.GetLock(Name).AcquireAsync(Stop);
        foreach (var write in FencedWrites(client, Name, grant))
            await write();
        await client.GetQueue<int>(Name, 1).DequeueAsync(Stop);
        string[] operations = ["lock.acquire", "map.set", "variable.set", "set.add", "queue.take", "queue.complete"];
        Assert.All(operations, operation => Assert.Contains($"db.client.operation.duration {operation}", measured));
        var span = Assert.Single(spans, span => span.DisplayName == "lock.acquire" && Name.Equals(span.GetTagItem("db.collection.name")));
        Assert.Equal($"{grant.Fence.Token}", $"{span.GetTagItem("quorate.fence.token")}");
    }

    /// <summary>Gets one write for each primitive that has fenced views.</summary>
    private Func<Task>[] FencedWrites(QuorateGroup client, string name, Fence fence) =>
        [
            () => client.GetMap<int, int>(name).FencedBy(fence).SetAsync(1, 1, Stop),
            () => client.GetMap<int, int>(name).FencedBy(fence).RegisterAsync(2, 1, Stop),
            () => client.GetVariable<int>(name).FencedBy(fence).SetAsync(1, Stop),
            () => client.GetCounter(name).FencedBy(fence).IncrementAsync(Stop),
            () => client.GetSet<int>(name).FencedBy(fence).AddAsync(1, Stop),
            () => client.GetMultimap<int, int>(name).FencedBy(fence).AddAsync(1, 1, Stop),
            () => client.GetTree<int>(name).FencedBy(fence).SetAsync("/a", 1, Stop),
            () => client.GetCountdown(name, 9).FencedBy(fence).SignalAsync(Stop),
            () => client.GetWorkQueue<int>(name).FencedBy(fence).AddAsync(1, Stop),
            () => client.GetWorkQueue<int>(name).FencedBy(fence).TakeAsync(Stop),
            () => client.GetQueue<int>(name, 9).FencedBy(fence).EnqueueAsync(1, Stop),
            () => client.GetLog<int>(name).FencedBy(fence).AppendAsync(1, Stop),
            () => client.GetTopic<int>(name).FencedBy(fence).PublishAsync(1, Stop),
        ];
}
