using Quorate.Client.Core;

namespace Quorate.Client.Tests.Transactions;

/// <summary>The order of prepare requests (transactions.md §3), with a clock that only waiting requests advance.</summary>
public class PrepareOrderTests
{
    [Theory]
    [InlineData(3, 0, 10, 3), InlineData(8, 0, 200, 3), InlineData(9, 0, 10, 0)]
    [InlineData(256, 0, 10, 0), InlineData(256, 2, 10, 2), InlineData(256, 256, 10, 31)]
    public void Waiting_requests_come_first_in_ascending_order_and_stop_in_time(int count, int contended, int millis, int waiting)
    {
        long now = 0;
        var order = new PrepareOrder();
        int[] partitions = [.. Enumerable.Range(1, count).Reverse()];
        order.OnAttempt(partitions, PrepareOrder.ConflictsBeforeWaiting - 1, null);
        foreach (var request in order.NextRound())
        {
            Assert.False(request.Waits);
            order.OnReply(request, isBusy: request.Index < contended, now);
        }
        var sent = new List<(int Partition, bool Waits)>();
        order.OnAttempt(partitions, PrepareOrder.ConflictsBeforeWaiting, null);
        while (order.NextRound() is [_, ..] round)
        {
            foreach (var request in round)
            {
                sent.Add((partitions[request.Index], request.Waits));
                now += request.Waits ? millis * 1000 : 0;
                order.OnReply(request, isBusy: false, now);
            }
        }
        Assert.Equal(partitions.Order(), sent.Select(static s => s.Partition).Order());
        Assert.Equal(Enumerable.Range(contended == 0 ? 1 : count - contended + 1, waiting).Select(static p => (p, true)), sent[..waiting]);
        Assert.DoesNotContain(sent[waiting..], static s => s.Waits);
    }

    [Fact]
    public void A_slow_request_is_answered_before_any_other_partition_is_locked()
    {
        var order = new PrepareOrder();

        order.OnAttempt([5, 6, 7], 0, slowest: 1);

        Assert.Equal([1], order.NextRound().Select(static request => request.Index));
        Assert.Equal([0, 2], order.NextRound().Select(static request => request.Index));
        Assert.Empty(order.NextRound());
    }

    [Fact]
    public void A_transaction_fails_when_the_members_have_aborted_too_many_attempts()
    {
        var commit = new SlowCommit();
        for (int aborts = 0; aborts < SlowCommit.MaxAborts; aborts++)
        {
            commit.OnAttempt(0);
            commit.OnAborted();
        }

        var failure = Assert.Throws<QuorateUnavailableException>(() => commit.OnAttempt(0));

        Assert.StartsWith("The transaction was not committed", failure.Message, StringComparison.Ordinal);
    }
}
