using Microsoft.Extensions.Time.Testing;
using Quorate.Wire;

namespace Quorate.Client.Tests.Transactions;

/// <summary>Tests the order in which one client runs its contending transactions.</summary>
public class LocalTurnsTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly RowName s_hot = new(null!, PrimitiveKind.Map, "m", "01");
    private static readonly RowName s_other = s_hot with { Key = "02" };
    private readonly FakeTimeProvider _time = new();

    private LocalTurns Turns => field ??= new(_time);

    [Fact]
    public void Turns_pass_in_order_and_skip_a_transaction_that_has_left()
    {
        Assert.Null(Turns.TryJoin(s_hot));
        LocalTurn[] turns =
        [
            Turns.JoinOrOpen([s_other, s_hot], 0),
            Turns.JoinOrOpen([s_hot], 0),
            Turns.TryJoin(s_hot)!,
            Turns.TryJoin(s_other)!,
        ];

        Turns.Leave(turns[1], hasWritten: false);
        Assert.Equal([true, false, false, false], turns.Select(static turn => turn.Task.IsCompleted));
        Turns.Leave(turns[0], hasWritten: true);
        Assert.Equal([true, false], turns[2..].Select(static turn => turn.Task.IsCompleted));
        Turns.Leave(turns[2], hasWritten: true);
        Turns.Leave(turns[3], hasWritten: true);

        Assert.Null(Turns.TryJoin(s_hot) ?? Turns.TryJoin(s_other));
    }

    [Fact]
    public void A_turn_without_a_write_lets_all_others_run_and_does_not_affect_a_later_queue()
    {
        LocalTurn[] turns = [Turns.JoinOrOpen([s_hot], 0), Turns.TryJoin(s_hot)!, Turns.TryJoin(s_hot)!];

        Turns.Leave(turns[0], hasWritten: false);

        Assert.All(turns, static turn => Assert.True(turn.Task.IsCompleted));
        Turns.JoinOrOpen([s_hot], 0);
        Turns.Leave(turns[1], hasWritten: true);
        Assert.False(Turns.TryJoin(s_hot)!.Task.IsCompleted);
    }

    /// <summary>A pause of the machine closes a queue, so the test needs only one round without one.</summary>
    [Fact]
    public async Task Additions_across_groups_take_turns_instead_of_meeting_at_the_locks()
    {
        const int Callers = 8;
        const int Commits = 64;
        await using var client = member.Connect();
        await client.Groups.CreateAsync("added", new QuorateGroupOptions { Partitions = 1 });
        QuorateCounter[] counters = [client.GetCounter("added"), client.GetGroup("added").GetCounter("added")];
        long total = 0;

        await Wait.UntilAsync(async () =>
        {
            using var calls = new TracedCalls();
            await Parallel.ForAsync(0, Commits, new ParallelOptions { MaxDegreeOfParallelism = Callers }, AddAsync);
            total += Commits;
            return calls.Succeeded.Count(static name => name == "transaction.prepare") is >= Commits and <= Commits + (2 * Callers);
        });

        Assert.Equal((total, total), (await counters[0].GetAsync(), await counters[1].GetAsync()));

        async ValueTask AddAsync(int number, CancellationToken token) =>
            await client.TransactAsync(
                (transaction, _) =>
                {
                    Array.ForEach(counters, counter => transaction.Add(counter, 1));
                    return Task.CompletedTask;
                },
                token
            );
    }

    [Theory, InlineData(1, 100), InlineData(60, 480), InlineData(5_000, 1_000)]
    public void A_stuck_turn_lets_all_others_run_after_a_time_that_depends_on_the_latency(int commitMillis, int limitMillis)
    {
        Turns.JoinOrOpen([s_hot], commitMillis * 1_000);
        LocalTurn[] waiting = [Turns.TryJoin(s_hot)!, Turns.TryJoin(s_hot)!];

        Advance(limitMillis - 1);
        Assert.DoesNotContain(waiting, static turn => turn.Task.IsCompleted);
        Advance(1);

        Assert.All(waiting, static turn => Assert.True(turn.Task.IsCompleted));
        Assert.Null(Turns.TryJoin(s_hot));
    }

    [Fact]
    public void A_queue_stays_open_only_while_the_transactions_of_a_closed_one_commit()
    {
        LocalTurn[] earlier = [.. Enumerable.Range(0, 4).Select(_ => Turns.JoinOrOpen([s_hot], 0))];
        Advance(100);
        Turns.JoinOrOpen([s_hot], 0);
        var waiting = Turns.TryJoin(s_hot)!;

        foreach (var turn in earlier)
        {
            Advance(99);
            Turns.Leave(turn, hasWritten: turn != earlier[^1]);
        }

        Assert.False(waiting.Task.IsCompleted);
        Advance(1);
        Assert.True(waiting.Task.IsCompleted);
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task Contending_transactions_of_one_client_rarely_run_twice()
    {
        await using var client = ConnectWithFakeTime();
        var variable = client.GetVariable<int>("turns");
        int runs = 0;

        await Task.WhenAll(
            Enumerable
                .Range(0, 16)
                .Select(async _ =>
                {
                    for (int i = 0; i < 50; i++)
                    {
                        await client.TransactAsync(
                            async (transaction, token) =>
                            {
                                Interlocked.Increment(ref runs);
                                transaction.Set(variable, ((await transaction.GetAsync(variable, token))?.Value ?? 0) + 1);
                            }
                        );
                    }
                })
        );

        Assert.Equal(800, (await variable.GetAsync())?.Value);
        Assert.InRange(runs, 800, 1_000); // with reservations alone, each transaction runs at least twice
    }

    /// <summary>A single read from a member is never validated, so a second run also shows that the value was carried.</summary>
    [Theory, InlineData(false), InlineData(true)]
    public async Task A_carried_value_is_validated_even_if_the_callback_writes_nothing_or_throws(bool throws)
    {
        await using var client = ConnectWithFakeTime();
        var variable = client.GetVariable<int>($"carried-{throws}");
        var seen = new List<int>();

        var reading = await QueueBehindAWriteAsync(client, variable, async (transaction, token) =>
        {
            seen.Add((await transaction.GetAsync(variable, token))!.Value);
            if (seen.Count == 1)
                await variable.SetAsync(9, token);
            if (throws)
                throw new FormatException();
        });

        Assert.Equal(throws, await Record.ExceptionAsync(() => reading) is FormatException);
        Assert.Equal([2, 9], seen);
    }

    [Fact]
    public async Task A_callback_can_wait_for_another_transaction_that_reads_its_row()
    {
        await using var client = member.Connect();
        var variable = client.GetVariable<int>("nested");
        int runs = 0;

        int seen = await client
            .TransactAsync(
                async (transaction, token) =>
                {
                    await transaction.GetAsync(variable, token);
                    transaction.Set(variable, 2);
                    if (++runs == 1)
                        await variable.SetAsync(1, token); // the conflict gives the second run a turn
                    return await client.TransactAsync(async (inner, _) => (await inner.GetAsync(variable, token))!.Value, token);
                }
            )
            .WaitAsync(Wait.Timeout);

        Assert.Equal((2, 1), (runs, seen));
    }

    private void Advance(int millis) => _time.Advance(TimeSpan.FromMilliseconds(millis));

    /// <summary>Creates a client whose turns do not expire, however busy the machine is.</summary>
    private ConnectedClient ConnectWithFakeTime() => new(new QuorateClientOptions { ConnectionString = member.Address }) { Turns = Turns };

    /// <summary>Commits the value 2 in a turn, and returns a transaction that was started during that turn.</summary>
    private static async Task<Task> QueueBehindAWriteAsync(
        QuorateClient client,
        QuorateVariable<int> variable,
        Func<QuorateTransaction, CancellationToken, Task> work
    )
    {
        int runs = 0;
        Task? queued = null;
        await client.TransactAsync(
            async (transaction, token) =>
            {
                await transaction.GetAsync(variable, token);
                transaction.Set(variable, 2);
                if (++runs == 1)
                    await variable.SetAsync(1, token); // the conflict gives the second run a turn
                else
                    queued ??= client.TransactAsync(work, token);
            }
        );
        return queued!;
    }
}
