using Quorate.Wire;

namespace Quorate.Runtime.Tests.Messages;

/// <summary>Tests the memory that the messages of many clients use at one member.</summary>
public sealed class MessageMemoryTests
{
    private const int Budget = 8 * 1024 * 1024,
        Fitting = Budget / MessageLimits.MaxBytes;
    private static readonly string s_large = new('x', MessageLimits.MaxBytes);

    [Fact]
    public void Open_requests_of_all_clients_share_one_limit_which_small_ones_may_exceed()
    {
        var all = new MessengerCluster(1);
        all[1].QueueBudget = Budget;
        var answerer = new FakeMessageClient(all, 1);
        answerer.Listen("t", TopicRole.Answerer);
        Assert.Equal(Fitting - 1, Enumerable.Range(0, Fitting).Count(_ => Waits(s_large))); // each has an overhead
        Assert.True(Waits("small"));
        all.Advance(6_000);
        Assert.True(Waits(s_large));

        bool Waits(string text)
        {
            var asker = new FakeMessageClient(all, 1);
            long question = asker.Ask("t", text);
            if (asker.IsPassedOn(question))
                return false;
            answerer.Take("t", TopicRole.Answerer);
            return asker.EndOf(question) is null;
        }
    }

    [Fact]
    public void Subscribers_that_do_not_read_cannot_each_keep_a_message()
    {
        var all = new MessengerCluster(1);
        all[1].QueueBudget = Budget;
        for (int i = 0; i <= 2 * Fitting; i++)
        {
            Assert.Equal(0, all[1].Lost);
            new FakeMessageClient(all, 1).Listen($"t{i}");
            new FakeMessageClient(all, 1).Publish($"t{i}", s_large);
            all.Run();
        }
        Assert.Equal(1, all[1].Lost);
    }
}
