using Quorate.Wire;

namespace Quorate.Client.Tests.Transactions;

/// <summary>The order of prepare requests (transactions.md §3), with a clock that only waiting requests advance.</summary>
public class PrepareOrderTests
{
    [Theory]
    [InlineData(3, 0, 10, 3), InlineData(8, 0, 200, 3), InlineData(9, 0, 10, 0)]
    [InlineData(256, 0, 10, 0), InlineData(256, 2, 10, 2), InlineData(256, 256, 10, 31)]
    public async Task Waiting_requests_come_first_in_ascending_order_and_stop_in_time(int count, int contended, int millis, int waiting)
    {
        long now = 0;
        var order = new PrepareOrder(() => now);
        int[] partitions = [.. Enumerable.Range(1, count).Reverse()];
        await order.PrepareAsync(partitions, PrepareOrder.ConflictsBeforeWaiting - 1, (index, waits) =>
        {
            Assert.False(waits);
            return Task.FromResult(index < contended ? AnswerCode.Busy : AnswerCode.Done);
        });
        var sent = new List<(int Partition, bool Waits)>();
        Assert.Equal(AnswerCode.Done, await order.PrepareAsync(partitions, PrepareOrder.ConflictsBeforeWaiting, (index, waits) =>
            {
                sent.Add((partitions[index], waits));
                if (waits)
                    now += millis * 1000;
                return Task.FromResult(AnswerCode.Done);
            }));
        Assert.Equal(partitions.Order(), sent.Select(static s => s.Partition).Order());
        Assert.Equal(Enumerable.Range(contended == 0 ? 1 : count - contended + 1, waiting).Select(static p => (p, true)), sent[..waiting]);
        Assert.DoesNotContain(sent[waiting..], static s => s.Waits);
    }

    [Fact]
    public async Task A_slow_request_is_answered_before_any_other_partition_is_locked()
    {
        var upload = new TaskCompletionSource<AnswerCode>();
        var sent = new List<int>();
        var prepared = new PrepareOrder(static () => 0).PrepareAsync([5, 6, 7], 0, Send, slowest: 1);
        Assert.Equal([1], sent);

        upload.SetResult(AnswerCode.Done);

        Assert.Equal(AnswerCode.Done, await prepared);
        Assert.Equal([1, 0, 2], sent);

        Task<AnswerCode> Send(int index, bool waits)
        {
            sent.Add(index);
            return upload.Task;
        }
    }

    [Fact]
    public void A_transaction_fails_when_the_members_have_aborted_too_many_attempts()
    {
        var commit = new SlowCommit();
        for (int aborts = 0; aborts < SlowCommit.MaxAborts; aborts++)
        {
            commit.OnAttempt([]);
            commit.OnAborted();
        }

        var failure = Assert.Throws<QuorateUnavailableException>(() => commit.OnAttempt([]));

        Assert.StartsWith("The transaction was not committed", failure.Message, StringComparison.Ordinal);
    }
}
