using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Client.Tests.Hosting;

namespace Quorate.Client.Tests.Assignments;

public sealed class AssignmentTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private readonly string _name = $"a{Guid.NewGuid():n}";

    [Theory, InlineData("ada", 30), InlineData("", 20), InlineData("Zoë", 16)]
    public void The_shard_of_a_value_never_changes(string value, int shard) => Assert.Equal(shard, QuorateAssignment.GetShard(value, 64));

    [Theory, InlineData(null), InlineData(QuoratePartitionBy.Name), InlineData(QuoratePartitionBy.Key)]
    public async Task A_join_and_a_stop_move_only_the_keys_that_they_must_with_higher_tokens(QuoratePartitionBy? by)
    {
        await using var client = member.Connect();
        string group = by is null ? "default" : $"by{by}";
        if (by is not null)
            await client.Groups.CreateAsync(
                group,
                new QuorateGroupOptions
                {
                    Partitions = 3,
                    PartitionBy = by.Value,
                    Storage = "memory",
                }
            );
        await using var first = new TestInstance(member.Address, _name, 10, group: group);
        await first.RunsAsync(10);
        await using var second = new TestInstance(member.Address, _name, 10, group: group);
        await second.RunsAsync(5);

        var assignment = client.GetGroup(group).GetAssignment(_name);
        int shard = second.Running.Keys.First();
        var owner = await assignment.GetOwnerAsync(shard);
        Assert.Equal((second.Address, second.Running[shard].Fence.Token), (owner!.Address, owner.Token));
        Assert.Equal(QuorateAssignment.GetShard("ada", 10), await assignment.GetShardAsync("ada"));
        await Assert.ThrowsAsync<ArgumentException>(() => assignment.GetOwnerAsync("ada"));
        await first.BeginStopAsync();
        await second.RunsAsync(10);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first.Run);
        Assert.Equal((10, 10), (first.Started.Count, second.Started.Count));
        Assert.All(first.Started, run => Assert.True(second.Running[run.Shard].Fence.Token > run.Token));
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task A_callback_that_hangs_keeps_only_its_own_key_and_is_reported()
    {
        var released = new TaskCompletionSource();
        await using var first = Start(4, (shard, token) => shard == 2 ? released.Task : Task.Delay(Timeout.Infinite, token));
        await first.RunsAsync(4);
        await first.BeginStopAsync();
        await using var second = Start(4);

        var status = await StatusAsync(second, static status => status.Keys[2].Problem is not null);

        await second.RunsAsync(3);
        Assert.Equal((first.Address, false), (status.Keys[2].Owner!.Address, first.Run.IsCompleted));
        Assert.Contains("\"2\"", Assert.Single(first.Client.Context.Problems), StringComparison.Ordinal);
        Assert.Equal(1, Measure("unowned"));
        released.SetResult();
        await second.RunsAsync(4);
        await Wait.UntilAsync(() => first.Client.Context.Problems.Count == 0);
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task A_bad_key_restarts_with_higher_tokens_and_disturbs_no_other()
    {
        static Task Work(int shard, CancellationToken token) => shard == 1 ? throw new IOException("bad") : Task.Delay(-1, token);
        await using var first = Start(6, Work);
        await using var second = Start(6, Work);
        await StatusAsync(first, static status =>
            status.Instances is [{ Owned: >= 2 }, { Owned: >= 2 }] && status.Keys.Count(static key => key.Owner is not null) >= 5
        );
        (int Shard, long Token)[] Runs(bool isBad) => [.. first.Started.Concat(second.Started).Where(run => run.Shard == 1 == isBad)];
        int good = Runs(isBad: false).Length;
        int bad = Runs(isBad: true).Length;

        await Wait.UntilAsync(() => Runs(isBad: true).Length >= bad + 4);

        var status = await StatusAsync(first, static status => status.Keys[1].Problem is not null);
        Assert.Equal("System.IO.IOException: bad", status.Keys[1].Problem);
        Assert.InRange(Runs(isBad: false).Length, good, good + 1); // the last key may have been on its way
        Assert.Distinct(Runs(isBad: true));
        Assert.Equal((5, 1), (Measure("owned") + Measure("unowned") - 1, Measure("problems")));
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task A_broken_instance_gives_its_keys_to_the_others()
    {
        await using var healthy = Start(6);
        await healthy.RunsAsync(6);
        int quiet = -1; // its first key has nothing to do, and never fails
        await using var broken = Start(6, (shard, token) =>
            Interlocked.CompareExchange(ref quiet, shard, -1) < 0 ? Task.Delay(-1, token) : throw new IOException()
        );

        await StatusAsync(healthy, static status =>
            status.Instances.Any(static instance => instance.State == AssignmentInstanceState.Failing)
        );

        await healthy.RunsAsync(6);
        Assert.Equal(9, healthy.Started.Count);
    }

    [Fact]
    public async Task A_callback_that_returns_keeps_its_key()
    {
        await using var first = Start(2, static (_, _) => Task.CompletedTask);
        await StatusAsync(first, static status => status.Instances is [{ Owned: 2 }]);
        await using var second = Start(2);

        await StatusAsync(first, static status => status.Instances is [{ Owned: 1 }, { Owned: 1 }]);

        Assert.Equal(2, first.Started.Count);
    }

    [Fact]
    public async Task Another_number_of_shards_is_refused_until_the_last_old_callback_has_returned()
    {
        var released = new TaskCompletionSource();
        await using var old = Start(2, (_, _) => released.Task);
        await old.RunsAsync(2);
        await old.BeginStopAsync();

        await using var early = Start(3);
        var refusal = await Assert.ThrowsAnyAsync<InvalidOperationException>(() => early.Run);
        released.SetResult();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => old.Run);
        await using var one = Start(3);
        await using var two = Start(3);

        Assert.Contains("with 3 shards: other instances run it with 2 shards", refusal.Message, StringComparison.Ordinal);
        await Wait.UntilAsync(() => one.Running.Count * two.Running.Count == 2);
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task After_a_lost_session_the_keys_start_again_even_if_a_callback_hangs()
    {
        var released = new TaskCompletionSource();
        await using var only = Start(3, (shard, token) => shard == 0 ? released.Task : Task.Delay(Timeout.Infinite, token));
        await only.RunsAsync(3);
        var grants = only.Running.Values;

        await SessionExpiry.RunAsync(grants.First().Fence.Waiter!.Client.Serving, CancellationToken.None);

        await Wait.UntilAsync(() => only.Started.Count == 6);
        Assert.All(grants, static grant => Assert.False(grant.IsHeld));
        released.SetResult();
    }

    [Fact]
    public async Task An_instance_that_has_run_before_outlasts_one_with_other_keys()
    {
        var released = new TaskCompletionSource();
        await using var old = Start(2, (_, token) => released.Task.IsCompleted ? Task.Delay(Timeout.Infinite, token) : released.Task);
        await old.RunsAsync(2);
        await SessionExpiry.RunAsync(old.Running[0].Fence.Waiter!.Client.Serving, CancellationToken.None);
        await using var other = Start(3);
        await other.RunsAsync(3);

        released.SetResult();
        await Task.Delay(500); // it is refused meanwhile
        await other.BeginStopAsync();

        await Wait.UntilAsync(() => old.Run.IsCompleted || old.Started.Count == 4);
        Assert.False(old.Run.IsCompleted);
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task Keys_move_while_the_memory_is_full()
    {
        await using var client = QuorateInMemory.Start(
            static o => o.ConfigureMember = static m => m.MemoryBudget = 16 << 20,
            out string address
        );
        await using var first = new TestInstance(address, _name, 4);
        await first.RunsAsync(4);
        await Assert.ThrowsAsync<QuorateUnavailableException>(async () =>
        {
            for (int i = 0; i < 1_000; i++)
                await client.GetMap<int, byte[]>("filler").SetAsync(i, new byte[100_000]);
        });

        await using var second = new TestInstance(address, _name, 4);
        await first.BeginStopAsync();

        await second.RunsAsync(4);
    }

    [Fact]
    public async Task The_keys_follow_a_set_and_may_be_any_text()
    {
        await using var client = member.Connect();
        var set = client.GetSet<string>(_name);
        string[] keys = ["", "#", "a/b", "nul\0", "Zoë", new('x', 128), new('x', 129), new('x', 4_000)];
        var running = new ConcurrentDictionary<string, bool>();
        using var stopping = new CancellationTokenSource();
        var run = client.GetAssignment(_name).RunAsync(set, WorkAsync, stopping.Token);

        await Task.WhenAll(keys.Select(key => set.AddAsync(key)));
        await Wait.UntilAsync(() => running.Keys.ToHashSet().SetEquals(keys));
        await set.RemoveAsync("a/b");
        await Wait.UntilAsync(() => running.Count == keys.Length - 1);

        Assert.Equal(keys.Length - 1, await client.GetMap<string, string>(_name + "-owners").CountAsync() - 1);
        Assert.NotNull(await client.GetAssignment(_name).GetOwnerAsync(keys[^1]));
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);

        async Task WorkAsync(string key, ExclusiveGrant grant, CancellationToken token)
        {
            await client.GetMap<string, string>(_name + "-owners").FencedBy(grant).SetAsync(key, "", token);
            running[key] = true;
            await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            running.TryRemove(key, out _);
        }
    }

    [Fact]
    public async Task Values_that_other_programs_have_written_are_ignored()
    {
        await using var client = member.Connect();
        foreach (string part in (string[])["instances", "plan"])
        foreach (
            var (at, value) in (
                (string[])["", "null", "{}", "[", """{"key":"0","instance":"x","round":1}""", """{"problems":[null]}"""]
            ).Index()
        )
            await client
                .GetMap<string, byte[]>($"{_name}:assignment/{part}:use-reserve")
                .SetAsync($"{at}", System.Text.Encoding.UTF8.GetBytes(value));

        await using var only = Start(3);

        await StatusAsync(only, static status => status.Instances is [{ Owned: 3 }]);
    }

    [Fact]
    public async Task A_host_gets_keys_only_after_it_has_started_and_each_run_has_its_own_scope()
    {
        await using var other = Start(4);
        await other.RunsAsync(4);
        var (gate, ended) = (new SlowStart(), new ConcurrentQueue<int>());
        var builder = Hosts.With(member.Address);
        builder.Logging.ClearProviders();
        builder.Services.AddQuorateAssignment<Worker>(_name, 4, "http://host").AddSingleton(ended).AddHostedService(_ => gate);
        using var host = builder.Build();

        var starting = host.StartAsync();
        await host.Services.GetRequiredService<QuorateClient>().ConnectAsync();
        await Task.Delay(200);
        Assert.Single((await StatusAsync(other, static _ => true)).Instances);
        gate.Started.SetResult();
        await starting;
        await StatusAsync(other, static status =>
            status.Instances.Any(static instance => instance is { Address: "http://host", Owned: 2 })
        );
        await host.StopAsync();

        await other.RunsAsync(4);
        Assert.Equal(other.Started.Skip(4).Select(static run => run.Shard).Order(), ended.Order());
    }

    [Fact]
    public async Task Arguments_are_checked_at_their_limits()
    {
        await using var client = member.Connect();
        static Task Nothing<T>(T key, ExclusiveGrant grant, CancellationToken token) => Task.CompletedTask;
        var longest = client.GetAssignment(new string('n', 256), new string('a', 1_024));
        Assert.Null(await longest.GetStatusAsync());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => longest.RunAsync(100_000, Nothing, new(canceled: true)));

        Assert.All(["", ":a", "a:assignment", new string('n', 257)], name =>
            Assert.Throws<ArgumentException>(() => client.GetAssignment(name))
        );
        Assert.Throws<ArgumentException>(() => client.GetAssignment("a", new string('a', 1_025)));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => longest.RunAsync(100_001, Nothing));
        await Assert.ThrowsAsync<ArgumentException>(() => longest.RunAsync(client.GetSet<DateTime>("s"), Nothing));
        await Assert.ThrowsAsync<ArgumentException>(() => longest.RunAsync(client.GetGroup("other").GetSet<int>("s"), Nothing));
        await Assert.ThrowsAsync<InvalidOperationException>(() => longest.GetShardAsync("ada"));
    }

    private TestInstance Start(int shards, Func<int, CancellationToken, Task>? work = null) => new(member.Address, _name, shards, work);

    private async Task<AssignmentStatus> StatusAsync(TestInstance through, Func<AssignmentStatus, bool> condition)
    {
        AssignmentStatus? status = null;
        await Wait.UntilAsync(async () =>
            (status = await through.Client.GetAssignment(_name).GetStatusAsync()) is not null && condition(status)
        );
        return status!;
    }

    private int Measure(string metric)
    {
        int sum = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, it) =>
        {
            if (instrument.Name == "quorate.client.assignment." + metric)
                it.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<int>((_, value, tags, _) => sum += _name.Equals(tags[1].Value) ? value : 0);
        listener.Start();
        listener.RecordObservableInstruments();
        return sum;
    }

    private sealed class SlowStart : IHostedService
    {
        public TaskCompletionSource Started { get; } = new();

        public Task StartAsync(CancellationToken cancellationToken) => Started.Task;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Worker(ConcurrentQueue<int> ended) : IQuorateAssignmentWorker<int>, IDisposable
    {
        private int _key = -1;

        public Task RunAsync(int key, ExclusiveGrant grant, CancellationToken cancellationToken)
        {
            _key = key;
            return Task.Delay(Timeout.Infinite, cancellationToken);
        }

        public void Dispose() => ended.Enqueue(_key);
    }
}
