namespace Quorate.Contract.Tests.Primitives;

/// <summary>
/// docs/build/primitives/transactions.md. In the partitioned group, the two maps of each test are in different partitions. Killed clients
/// are in Interop's PaymentsTests, and fairness and the count of a queue in its TransactionTests. Custom primitives run only in embedded
/// members: see Client.Tests' CustomPrimitiveTests and Primitives.Tests' OwnTests. Primitives.Tests also covers the ten minutes of an
/// outcome (CrossPartitionTransactionTests) and the 4,096 partitions (TransactionLimitTests).
/// </summary>
[Trait("Tier", Tier.FullOnNet8)]
public sealed class TransactionsTests(SharedCluster shared) : SharedClusterTest(shared)
{
    private string Other => Names.ApartFrom(Name);

    [Theory, MemberData(nameof(Groups))]
    public async Task All_writes_happen_together_and_work_that_throws_writes_nothing(string group)
    {
        var root = Connect();
        var client = root.GetGroup(group);
        var (map, variable, set) = (client.GetMap<int, int>(Name), client.GetVariable<int>(Other), client.GetSet<int>(Name));
        var (counter, queue) = (root.GetCounter(Name), client.GetWorkQueue<int>(Other));
        await Assert.ThrowsAsync<InvalidDataException>(() => WriteAsync(client, transaction =>
            {
                WriteAll(transaction);
                throw new InvalidDataException();
            }));
        Assert.Equal((0, null, false, 0, 0), await ReadAllAsync());
        await WriteAsync(client, WriteAll);
        Assert.Equal((1, 1, true, 1, 1), await ReadAllAsync());

        void WriteAll(QuorateTransaction transaction)
        {
            transaction.Set(map, 1, 1);
            transaction.Set(variable, 1);
            transaction.Add(set, 1);
            transaction.Add(counter, 1);
            transaction.Add(queue, 1);
        }

        async Task<(long, int?, bool, long, long)> ReadAllAsync() =>
            (
                await map.CountAsync(Stop),
                (await variable.GetAsync(Stop))?.Value,
                await set.ContainsAsync(1, Stop),
                await counter.GetAsync(Stop),
                await queue.CountAsync(Stop)
            );
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task The_work_runs_again_and_its_exception_is_dropped_if_what_it_read_has_changed(string group)
    {
        var client = Connect(group);
        var (first, second) = (client.GetVariable<int>(Name), client.GetVariable<int>(Other));
        int runs = 0;
        await client.TransactAsync(
            async (transaction, token) =>
            {
                int read = (await transaction.GetAsync(first, token))?.Value ?? 0;
                await transaction.GetAsync(second, token);
                if (++runs < 3)
                    await first.SetAsync(runs, token);
                if (runs == 1)
                    throw new InvalidDataException();
                transaction.Set(second, read);
                return true;
            },
            Stop
        );
        Assert.Equal((3, 2), (runs, (await second.GetAsync(Stop))!.Value));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task Reads_show_the_own_writes_and_a_blind_addition_causes_no_repetition(string group)
    {
        var client = Connect(group);
        var (map, counter) = (client.GetMap<int, int>(Name), client.GetCounter(Other));
        int runs = 0;
        var read = await client.TransactAsync(
            async (transaction, token) =>
            {
                transaction.Set(map, 1, 7);
                transaction.Add(counter, 10);
                if (++runs == 1)
                    await counter.IncrementAsync(token);
                return await transaction.GetAsync(map, 1, token);
            },
            Stop
        );
        Assert.Equal((new Entry<int, int>(1, 7, 0), 1, 11), (read, runs, await counter.GetAsync(Stop)));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task Asking_for_the_outcome_ends_a_running_attempt_and_all_clients_get_the_same_answer(string group)
    {
        var (client, first, second) = (Connect(group), Connect(), Connect());
        var counter = client.GetCounter(Name);
        var ids = new List<string>();
        await client.TransactAsync(
            async (transaction, token) =>
            {
                ids.Add(await transaction.GetIdAsync(token));
                if (ids.Count == 1)
                    Assert.Equal(TransactionOutcome.Never, await first.GetOutcomeAsync(ids[0], token));
                transaction.Add(counter, 1);
                return true;
            },
            Stop
        );
        Assert.Equal(1, await counter.GetAsync(Stop));
        foreach (var asker in new[] { first, second })
        {
            Assert.Equal(TransactionOutcome.Never, await asker.GetOutcomeAsync(ids[0], Stop));
            Assert.Equal(TransactionOutcome.Happened, await asker.GetOutcomeAsync(ids[^1], Stop));
        }
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task The_fence_of_one_view_refuses_the_whole_transaction(string group)
    {
        var client = Connect(group);
        var (fenced, plain) = (client.GetVariable<int>(Other), client.GetVariable<int>(Name));
        Fence stale;
        await using (var old = await client.GetLock(Name).AcquireAsync(Stop))
            stale = new Fence(old.Fence.Name, old.Fence.Token);
        await using var current = await client.GetLock(Name).AcquireAsync(Stop);
        await fenced.FencedBy(current).GetAsync(Stop);
        await Assert.ThrowsAsync<QuorateLostException>(() => WriteAsync(client, transaction =>
            {
                transaction.Set(plain, 1);
                transaction.Set(fenced.FencedBy(stale), 1);
            }));
        Assert.Equal((null, null), (await plain.GetAsync(Stop), await fenced.GetAsync(Stop)));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_transaction_in_one_partition_has_at_most_the_size_of_one_write(string group)
    {
        var client = Connect(group);
        var variable = client.GetVariable<byte[]>(Name);
        int largest = 4_186_112 - Overhead(Name);
        await WriteAsync(client, transaction => transaction.Set(variable, new byte[largest]));
        await Assert.ThrowsAsync<ArgumentException>(() =>
            WriteAsync(client, transaction => transaction.Set(variable, new byte[largest + 1]))
        );
        Assert.Equal(largest, (await variable.GetAsync(Stop))!.Value.Length);
        await variable.DeleteAsync(Stop);
    }

    [Fact]
    public async Task A_transaction_over_several_partitions_has_at_most_1_MiB_in_each_partition_of_a_group()
    {
        var client = Connect(SharedCluster.Group);
        var (large, counter) = (client.GetVariable<byte[]>(Name), client.GetCounter(Other));
        int largest = 1024 * 1024 - Overhead(Name);
        await Write(largest);
        await Assert.ThrowsAsync<InvalidOperationException>(() => Write(largest + 1));
        Assert.Equal((largest, 1), ((await large.GetAsync(Stop))!.Value.Length, await counter.GetAsync(Stop)));

        Task Write(int bytes) => WriteAsync(client, transaction =>
            {
                transaction.Set(large, new byte[bytes]);
                transaction.Add(counter, 1);
            });
    }

    [Theory, MemberData(nameof(SampleGroups))]
    public async Task A_transaction_makes_9000_changes_and_one_with_10000_makes_none(string group)
    {
        var client = Connect(group);
        var map = client.GetMap<int, int>(Name);
        await Assert.ThrowsAsync<InvalidOperationException>(() => Write(10_000));
        Assert.Equal(0, await map.CountAsync(Stop));
        await Write(9_000);
        Assert.Equal(9_000, await map.CountAsync(Stop));

        Task Write(int changes) => WriteAsync(client, transaction =>
            {
                for (int key = 0; key < changes; key++)
                    transaction.Set(map, key, key);
            });
    }

    [Theory, MemberData(nameof(SampleGroups))]
    public async Task A_transaction_adds_3000_items_to_a_work_queue_in_order_and_one_with_3200_adds_none(string group)
    {
        var client = Connect(group);
        var (queue, other) = (client.GetWorkQueue<int>(Name), client.GetWorkQueue<int>(Other));
        await Assert.ThrowsAsync<InvalidOperationException>(() => Add(3_200));
        await Add(3_000);
        Assert.Equal(Enumerable.Range(0, 3_000), await queue.ReadAllAsync(Stop).Select(item => item.Value).ToListAsync(Stop));
        Assert.Equal(1, await other.CountAsync(Stop));

        Task Add(int items) => WriteAsync(client, transaction =>
            {
                for (int i = 0; i < items; i++)
                    transaction.Add(queue, i);
                transaction.Add(other, 0);
            });
    }

    /// <summary>Gets the bytes of a transaction that sets one variable, without the value.</summary>
    private static int Overhead(string name) => 46 + name.Length;

    private Task<bool> WriteAsync(QuorateGroup client, Action<QuorateTransaction> write) =>
        client.TransactAsync(
            (transaction, _) =>
            {
                write(transaction);
                return Task.FromResult(true);
            },
            Stop
        );
}
