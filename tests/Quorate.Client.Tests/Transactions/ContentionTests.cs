namespace Quorate.Client.Tests.Transactions;

/// <summary>Tests transactions with repeated conflicts against a real member.</summary>
public class ContentionTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Fact]
    public async Task A_slow_transaction_is_not_overtaken_forever_and_a_blind_one_runs_once()
    {
        await using var client = member.Connect();
        var (hot, seen) = (client.GetCounter("slow:hot"), client.GetCounter("slow:seen"));
        var rivals = new List<Task>();
        int rivalRuns = 0;
        await client.TransactAsync(
            async (transaction, token) =>
            {
                Assert.True(rivals.Count < 20, "the transaction starves");
                transaction.Add(seen, await transaction.GetAsync(hot, token));
                rivals.Add(
                    client.TransactAsync(
                        (rival, _) =>
                        {
                            Interlocked.Increment(ref rivalRuns);
                            rival.Add(hot, 1);
                            return Task.FromResult(true);
                        },
                        token
                    )
                );
                await Task.WhenAny(rivals[^1], Task.Delay(300, token)); // the rival commits unless it has to wait for its turn
                return true;
            }
        );
        await Task.WhenAll(rivals);
        Assert.Equal((rivals.Count, rivals.Count), (await hot.GetAsync(), rivalRuns));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_reservation_does_not_delay_transactions_that_also_only_read_or_only_add(bool reads)
    {
        await using var client = member.Connect();
        var shared = client.GetCounter($"shared:{reads}");
        var (first, second) = (client.GetCounter($"first:{reads}"), client.GetCounter($"second:{reads}"));
        int runs = 0;
        int rivalRuns = 0;

        await TransactAsync(first, () => ++runs <= 2 ? first.IncrementAsync() : TransactAsync(second, () => Task.FromResult(++rivalRuns)));

        Assert.Equal((3, 1), (runs, rivalRuns));

        Task TransactAsync(QuorateCounter own, Func<Task> beforeCommit) =>
            client.TransactAsync(
                async (transaction, token) =>
                {
                    transaction.Add(own, await transaction.GetAsync(own, token) + 1);
                    if (reads)
                        await transaction.GetAsync(shared, token);
                    else
                        transaction.Add(shared, 1);
                    await beforeCommit();
                }
            );
    }

    [Fact]
    public async Task A_transaction_that_is_canceled_while_it_reserves_releases_its_reservation()
    {
        await using var client = member.Connect();
        var counter = client.GetCounter("canceled");
        using var cancel = new CancellationTokenSource();
        using var calls = new TracedCalls(onStart: name =>
        {
            if (name == "transaction.reserve")
                cancel.Cancel();
        });

        var conflicting = client.TransactAsync(
            async (transaction, token) =>
            {
                transaction.Add(counter, await transaction.GetAsync(counter, token));
                await counter.IncrementAsync(token);
            },
            cancel.Token
        );

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => conflicting);
        await Wait.UntilAsync(() => calls.Succeeded.Contains("transaction.release"));
    }

    [Fact]
    public async Task A_transaction_commits_after_many_conflicts_and_aborts()
    {
        await using var client = member.Connect();
        var counter = client.GetCounter("often");
        int runs = 0;
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await client.TransactAsync(
            async (transaction, token) =>
            {
                await transaction.GetAsync(counter, token);
                string id = await transaction.GetIdAsync(token);
                if (++runs <= 40)
                    await counter.IncrementAsync(token);
                else if (runs <= 43)
                    Assert.Equal(TransactionOutcome.Never, await client.GetOutcomeAsync(id, token));
                transaction.Add(counter, 100);
                return true;
            },
            timeout.Token
        );
        Assert.Equal((44, 140), (runs, await counter.GetAsync()));
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task More_contending_transactions_than_command_numbers_all_commit_after_few_runs()
    {
        int count = (int)Amounts.Of(1_100, 1_500);
        await using var client = member.Connect();
        var variable = client.GetVariable<int>("herd");
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        int runs = 0;
        await Task.WhenAll(
            Enumerable
                .Range(0, count)
                .Select(_ =>
                    client.TransactAsync(
                        async (transaction, token) =>
                        {
                            Interlocked.Increment(ref runs);
                            transaction.Set(variable, ((await transaction.GetAsync(variable, token))?.Value ?? 0) + 1);
                            return true;
                        },
                        limit.Token
                    )
                )
        );
        Assert.Equal(count, (await variable.GetAsync())?.Value);
        Assert.InRange(runs, count, 10 * count);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(7, 128)]
    [InlineData(31, 128)]
    [InlineData(int.MaxValue, 128)]
    public void The_pause_is_capped(int conflicts, int millis) => Assert.Equal(millis, Contention.PauseLimit(conflicts));
}
