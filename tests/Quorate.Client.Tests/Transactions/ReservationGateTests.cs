using Quorate.Wire;

namespace Quorate.Client.Tests.Transactions;

/// <summary>Tests the order in which the transactions of one client reserve their rows.</summary>
public class ReservationGateTests
{
    private static readonly RowName s_first = new(null!, PrimitiveKind.Map, "m", "01");
    private static readonly RowName s_second = s_first with { Key = "02" };
    private readonly ReservationGate _gate = new();

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_transaction_with_two_rows_keeps_its_place_for_both(bool isSwapped)
    {
        var (busy, free) = isSwapped ? (s_second, s_first) : (s_first, s_second);
        var answer = new TaskCompletionSource();
        var order = new List<string>();
        Task Record(string name)
        {
            order.Add(name);
            return Task.CompletedTask;
        }
        var ahead = _gate.PassAsync([busy], () => answer.Task, default);
        var both = _gate.PassAsync([busy, free], () => Record("both"), default);
        var later = _gate.PassAsync([free], () => Record("later"), default);

        answer.SetResult();
        await Task.WhenAll(ahead, both, later);

        Assert.Equal(["both", "later"], order);
    }

    [Fact]
    public async Task Canceled_transactions_neither_block_nor_admit_those_behind_them()
    {
        var answer = new TaskCompletionSource();
        using var cancellation = new CancellationTokenSource();
        int reserved = 0;
        Task Pass(CancellationToken token) => _gate.PassAsync([s_first], () => Task.FromResult(reserved++), token);
        var ahead = _gate.PassAsync([s_first], () => answer.Task, default);
        Task[] canceled = [.. Enumerable.Range(0, 10_000).Select(_ => Pass(cancellation.Token))];
        var last = Pass(default);

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(canceled));
        Assert.Equal(0, reserved);
        answer.SetResult();
        await Task.WhenAll(ahead, last);

        Assert.Equal(1, reserved);
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task An_outage_of_the_transaction_ahead_ends_the_wait_of_all_at_the_gate()
    {
        RowName[] rows = [s_first];
        var answer = new TaskCompletionSource();
        var ahead = _gate.PassAsync(rows, () => answer.Task, default);
        int reserved = 0;
        Task[] behind = [.. Enumerable.Range(0, 3).Select(_ => _gate.PassAsync(rows, () => Task.FromResult(reserved++), default))];
        await Task.WhenAll(behind).WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(0, reserved);
        answer.SetResult();
        await ahead;
        await _gate.PassAsync(rows, () => Task.FromResult(reserved++), default);
        Assert.Equal(1, reserved);
    }
}
