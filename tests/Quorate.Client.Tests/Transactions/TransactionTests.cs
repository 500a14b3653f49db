namespace Quorate.Client.Tests.Transactions;

/// <summary>Tests transactions against a real member.</summary>
public class TransactionTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Theory]
    [InlineData(long.MaxValue, 1)]
    [InlineData(long.MinValue, -1)]
    public async Task Additions_whose_sum_overflows_name_the_counter(long limit, long step)
    {
        await using var client = member.Connect();
        var counter = client.GetCounter("overflowing");
        await client.TransactAsync(
            (transaction, _) =>
            {
                transaction.Add(counter, limit - step);
                transaction.Add(counter, step);
                var past = Assert.Throws<OverflowException>(() => transaction.Add(counter, step));
                Assert.Contains("\"overflowing\"", past.Message, StringComparison.Ordinal);
                transaction.Add(counter, step - limit);
                transaction.Add(counter, -step);
                return Task.FromResult(true);
            }
        );
        Assert.Equal(0, await counter.GetAsync());
    }

    [Theory]
    [InlineData(long.MaxValue, 1)]
    [InlineData(long.MinValue, -1)]
    public async Task Reading_a_counter_that_was_added_past_its_limit_fails(long limit, long step)
    {
        await using var client = member.Connect();
        var counter = client.GetCounter("wrapping");
        await counter.SetAsync(limit - step);
        var past = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            client.TransactAsync(
                async (transaction, token) =>
                {
                    transaction.Add(counter, step);
                    Assert.Equal(limit, await transaction.GetAsync(counter, token));
                    transaction.Add(counter, step);
                    long read = await transaction.GetAsync(counter, token);
                    transaction.Add(counter, -step);
                    return read;
                }
            )
        );
        Assert.Contains("\"wrapping\"", past.Message, StringComparison.Ordinal);
        Assert.Equal(limit - step, await counter.GetAsync());
    }

    [Fact]
    public async Task Concurrent_transfers_preserve_the_sum()
    {
        await using var one = member.Connect();
        await using var two = member.Connect();
        await one.GetMap<string, int>("bank:a").SetAsync("x", 50);
        await one.GetMap<string, int>("bank:b").SetAsync("x", 50);
        int runs = 0;
        async Task Move(QuorateClient client, string from, string to)
        {
            for (int i = 0; i < 25; i++)
                await client.TransactAsync(
                    async (transaction, token) =>
                    {
                        Interlocked.Increment(ref runs);
                        QuorateMap<string, int> source = client.GetMap<string, int>(from),
                            target = client.GetMap<string, int>(to);
                        int left = (await transaction.GetAsync(source, "x", token))!.Value;
                        int there = (await transaction.GetAsync(target, "x", token))!.Value;
                        if (left + there != 100)
                            throw new InvalidOperationException("The reads are inconsistent."); // the transaction is retried
                        transaction.Set(source, "x", left - 1);
                        transaction.Set(target, "x", there + 1);
                        transaction.Add(client.GetCounter("bank:moves"), 1);
                        return left;
                    }
                );
        }

        await Task.WhenAll(Move(one, "bank:a", "bank:b"), Move(two, "bank:b", "bank:a"), Move(two, "bank:a", "bank:b"));
        Assert.Equal(25, await one.GetMap<string, int>("bank:a").GetValueOrDefaultAsync("x"));
        Assert.Equal(75, await one.GetMap<string, int>("bank:b").GetValueOrDefaultAsync("x"));
        Assert.Equal(75, await one.GetCounter("bank:moves").GetAsync());
        Assert.True(runs >= 75);
    }

    [Fact]
    public async Task Another_client_can_query_the_outcome_of_a_transaction()
    {
        await using var client = member.Connect();
        await using var other = member.Connect();
        var count = client.GetCounter("asked");
        var ids = new List<string>();
        await client.TransactAsync(
            async (transaction, token) =>
            {
                ids.Add(await transaction.GetIdAsync(token));
                Assert.Equal(ids[^1], await transaction.GetIdAsync(token));
                transaction.Add(count, 1);
                if (ids.Count == 1)
                    Assert.Equal(TransactionOutcome.Never, await other.GetOutcomeAsync(ids[0], token)); // the query aborts it
                return true;
            }
        );
        Assert.Equal((2, 1), (ids.Count, await count.GetAsync()));
        Assert.Equal(
            [TransactionOutcome.Never, TransactionOutcome.Happened],
            await Task.WhenAll(ids.Select(id => other.GetOutcomeAsync(id)))
        );

        await Assert.ThrowsAsync<TimeoutException>(() =>
            client.TransactAsync<bool>(
                async (transaction, token) =>
                {
                    ids.Add(await transaction.GetIdAsync(token));
                    transaction.Add(count, 1);
                    throw new TimeoutException();
                }
            )
        );
        Assert.Equal((TransactionOutcome.Never, 1), (await other.GetOutcomeAsync(ids[2]), await count.GetAsync()));
        await Assert.ThrowsAsync<ArgumentException>(() => other.GetOutcomeAsync("17"));
    }

    [Fact]
    public async Task Reads_show_what_the_transaction_wrote_itself()
    {
        await using var client = member.Connect();
        var map = client.GetMap<string, string>("own");
        var (mode, tags, count) = (client.GetVariable<int>("own"), client.GetSet<int>("own"), client.GetCounter("own"));
        await count.AddAsync(5);
        await tags.AddAsync(1);
        long seen = await client.TransactAsync(
            async (transaction, token) =>
            {
                Assert.Null(await transaction.GetAsync(map, "a", token));
                transaction.Set(map, "a", "new");
                Assert.Equal(new Entry<string, string>("a", "new", 0), await transaction.GetAsync(map, "a", token));
                transaction.Set(mode, 3);
                Assert.Equal(3, (await transaction.GetAsync(mode, token))!.Value);
                transaction.Remove(tags, 1);
                transaction.Add(tags, 2);
                Assert.Equal(
                    (false, true),
                    (await transaction.ContainsAsync(tags, 1, token), await transaction.ContainsAsync(tags, 2, token))
                );
                transaction.Add(count, 2);
                transaction.Add(count, 1);
                return await transaction.GetAsync(count, token);
            }
        );
        Assert.Equal((8, 8), (seen, await count.GetAsync()));
        Assert.Equal(("new", 3), (await map.GetValueOrDefaultAsync("a"), (await mode.GetAsync())!.Value));
        Assert.Equal((false, true), (await tags.ContainsAsync(1), await tags.ContainsAsync(2)));
    }

    [Fact]
    public async Task A_work_item_exists_if_and_only_if_its_transaction_committed()
    {
        await using var client = member.Connect();
        var orders = client.GetMap<int, string>("shop:orders");
        var mails = client.GetWorkQueue<string>("shop:mails");
        Task<int> Order(int number, QuorateMap<int, string> map, bool fails = false) =>
            client.TransactAsync(
                (transaction, _) =>
                {
                    transaction.Set(map, number, "ordered");
                    transaction.Add(mails, $"mail {number}");
                    transaction.Add(mails, "another");
                    return fails ? throw new TimeoutException() : Task.FromResult(number);
                }
            );

        await Order(1, orders);
        await Assert.ThrowsAsync<TimeoutException>(() => Order(2, orders, fails: true));
        await using (var first = await client.GetLock("shop").AcquireAsync())
        {
            await Order(3, orders.FencedBy(first));
            var late = new Fence(first.Fence.Name, first.Fence.Token);
            await first.DisposeAsync();
            await using var next = await client.GetLock("shop").AcquireAsync();
            await Order(4, orders.FencedBy(next));
            await Assert.ThrowsAsync<QuorateLostException>(() => Order(5, orders.FencedBy(late)));
        }
        var kept = new List<int>();
        await foreach (var order in orders.ReadAllAsync())
            kept.Add(order.Key);
        Assert.Equal([1, 3, 4], kept);
        Assert.Equal(6, await mails.CountAsync());
        await using var other = member.Connect();
        await Assert.ThrowsAsync<ArgumentException>(() => Order(6, other.GetMap<int, string>("shop:orders")));
    }
}
