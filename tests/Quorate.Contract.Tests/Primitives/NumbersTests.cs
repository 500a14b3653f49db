namespace Quorate.Contract.Tests.Primitives;

/// <summary>
/// docs/build/primitives/numbers.md. Lost sessions are in <see cref="Client.OutageTests"/>, broken connections in
/// <see cref="Client.FailoverTests"/>, and the last id in <see cref="Client.ProtocolTests"/>.
/// </summary>
[Trait("Tier", Tier.FullOnNet8)]
public sealed class NumbersTests(SharedCluster shared) : SharedClusterTest(shared)
{
    [Theory, MemberData(nameof(Groups))]
    public async Task A_counter_counts_each_addition_once_and_returns_the_value_after_it(string group)
    {
        QuorateCounter[] counters = [Connect(group).GetCounter(Name), Connect(group).GetCounter(Name)];
        long[] values = await Task.WhenAll(Enumerable.Range(0, 200).Select(i => counters[i % 2].IncrementAsync(Stop)));
        Assert.Equal(Enumerable.Range(1, 200).Select(i => (long)i), values.Order());
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_counter_keeps_its_value_when_an_addition_would_overflow(string group)
    {
        var counter = Connect(group).GetCounter(Name);
        foreach (var (end, step) in new[] { (long.MaxValue, 1), (long.MinValue, -1) })
        {
            await counter.SetAsync(end - step, Stop);
            Assert.Equal(end, await counter.AddAsync(step, Stop));
            await Assert.ThrowsAsync<InvalidOperationException>(() => counter.AddAsync(step, Stop));
            Assert.Equal(end, await counter.GetAsync(Stop));
        }
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task Ids_begin_at_1_in_a_block_of_16_rise_within_a_client_and_never_repeat(string group)
    {
        QuorateIdGenerator[] generators = [Connect(group).GetIdGenerator(Name), Connect(group).GetIdGenerator(Name)];
        Assert.Equal((1, 17), (await generators[0].NextAsync(Stop), await generators[1].NextAsync(Stop)));
        var taken = await Task.WhenAll(
            generators.Select(async generator =>
            {
                var ids = new List<long>();
                while (ids.Count < 5000)
                    ids.Add(await generator.NextAsync(Stop));
                return ids;
            })
        );
        Assert.All(taken, ids => Assert.Equal(ids.Order(), ids));
        Assert.Equal(10_002, taken.SelectMany(ids => ids).Concat([1, 17]).Distinct().Count());
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_block_has_at_most_1048576_ids(string group)
    {
        var busy = Connect(group).GetIdGenerator(Name);
        long last = 0;
        for (int i = 0; i < 3_000_000; i++)
            last = await busy.NextAsync(Stop);
        long unused = await Connect(group).GetIdGenerator(Name).NextAsync(Stop) - last - 1;
        Assert.InRange(unused, 0, 1_048_576 + 1_048_576 / 4); // the next block is requested when a quarter of this one is left
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_countdown_begins_at_the_count_of_the_first_signal_and_stays_zero_until_it_is_reset(string group)
    {
        var (two, nine) = (Connect(group).GetCountdown(Name, 2), Connect(group).GetCountdown(Name, 9));
        var waiting = nine.WaitAsync(Stop);
        Assert.Equal(1, await two.SignalAsync(Stop));
        Assert.False(waiting.IsCompleted);
        Assert.Equal(0, await nine.SignalAsync(Stop));
        await waiting;
        Assert.Equal(0, await nine.SignalAsync(Stop));
        await two.WaitAsync(Stop);
        await two.ResetAsync(5, Stop);
        Assert.Equal(4, await nine.SignalAsync(Stop));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_waiter_notices_a_zero_that_is_reset_at_once(string group)
    {
        var countdown = Connect(group).GetCountdown(Name, 1);
        var waiting = Connect(group).GetCountdown(Name, 1).WaitAsync(Stop);
        await Wait.UntilAsync(async () => // repeated because nothing shows when the waiter has begun
        {
            await Task.WhenAll(countdown.SignalAsync(Stop), countdown.ResetAsync(1, Stop));
            return waiting.IsCompleted;
        });
        await waiting;
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_barrier_does_not_count_a_caller_that_gave_up_and_uses_the_number_stated_last(string group)
    {
        var client = Connect(group);
        using var cancel = new CancellationTokenSource();
        var gaveUp = client.GetBarrier(Name, 5).SignalAndWaitAsync(cancel.Token);
        await FlushAsync(client);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => gaveUp);
        await FlushAsync(client);

        var first = client.GetBarrier(Name, 2).SignalAndWaitAsync(Stop);
        var second = client.GetBarrier(Name, 5).SignalAndWaitAsync(Stop);
        await FlushAsync(client);
        long phase = await Connect(group).GetBarrier(Name, 3).SignalAndWaitAsync(Stop);
        Assert.Equal((phase, phase), (await first, await second));
        Assert.True(await client.GetBarrier(Name, 1).SignalAndWaitAsync(Stop) > phase);
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_barrier_has_at_most_1000_participants(string group)
    {
        var client = Connect(group);
        var barrier = client.GetBarrier(Names.Text(512, Name), 1000);
        Assert.Single((await Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => barrier.SignalAndWaitAsync(Stop)))).Distinct());
        await Assert.ThrowsAsync<InvalidOperationException>(() => client.GetBarrier(Name, 1001).SignalAndWaitAsync(Stop));
    }
}
