using Quorate.Wire;

namespace Quorate.Client.Tests.Transactions;

/// <summary>Tests the order in which one client runs its contending transactions.</summary>
public class LocalTurnsTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly RowName s_hot = new(null!, PrimitiveKind.Map, "m", "01");
    private static readonly RowName s_other = s_hot with { Key = "02" };
    private readonly LocalTurns _turns = new(Timeout.InfiniteTimeSpan);

    [Fact]
    public void Turns_pass_in_order_and_skip_a_transaction_that_has_left()
    {
        Assert.Null(_turns.TryJoin(s_hot));
        LocalTurn[] turns =
        [
            _turns.JoinOrOpen([s_other, s_hot]),
            _turns.JoinOrOpen([s_hot]),
            _turns.TryJoin(s_hot)!,
            _turns.TryJoin(s_other)!,
        ];

        _turns.Leave(turns[1], hasWritten: false);
        Assert.Equal([true, false, false, false], turns.Select(static turn => turn.Task.IsCompleted));
        _turns.Leave(turns[0], hasWritten: true);
        Assert.Equal([true, false], turns[2..].Select(static turn => turn.Task.IsCompleted));
        _turns.Leave(turns[2], hasWritten: true);
        _turns.Leave(turns[3], hasWritten: true);

        Assert.Null(_turns.TryJoin(s_hot) ?? _turns.TryJoin(s_other));
    }

    [Fact]
    public void A_turn_without_a_write_lets_all_others_run_and_does_not_affect_a_later_queue()
    {
        LocalTurn[] turns = [_turns.JoinOrOpen([s_hot]), _turns.TryJoin(s_hot)!, _turns.TryJoin(s_hot)!];

        _turns.Leave(turns[0], hasWritten: false);

        Assert.All(turns, static turn => Assert.True(turn.Task.IsCompleted));
        _turns.JoinOrOpen([s_hot]);
        _turns.Leave(turns[1], hasWritten: true);
        Assert.False(_turns.TryJoin(s_hot)!.Task.IsCompleted);
    }

    [Fact]
    public async Task A_stuck_turn_lets_all_others_run()
    {
        var turns = new LocalTurns(TimeSpan.FromMilliseconds(50));
        turns.JoinOrOpen([s_hot]);

        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => turns.JoinOrOpen([s_hot]).Task)).WaitAsync(Wait.Timeout);

        await Wait.UntilAsync(() => turns.TryJoin(s_hot) is null);
    }

    [Fact]
    public async Task Contending_transactions_of_one_client_rarely_run_twice()
    {
        await using var client = member.Connect();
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
        Assert.InRange(runs, 800, 1_400); // with reservations alone, each transaction runs at least twice
    }

    /// <summary>A single read from a member is never validated, so a second run also shows that the value was carried.</summary>
    [Theory, InlineData(false), InlineData(true)]
    public async Task A_carried_value_is_validated_even_if_the_callback_writes_nothing_or_throws(bool throws)
    {
        await using var client = member.Connect();
        var variable = client.GetVariable<int>($"carried-{throws}");

        // A turn that is delayed for too long carries nothing.
        await Wait.UntilAsync(async () =>
        {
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
            return seen is [2, 9];
        });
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
