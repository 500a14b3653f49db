using Quorate.Wire;

namespace Quorate.Runtime.Tests.Messages;

/// <summary>The memory that messages of many clients take at one member.</summary>
public sealed class MessageMemoryTests
{
    private const int Budget = 8 * 1024 * 1024,
        Fitting = Budget / MessageLimits.MaxBytes;
    private static readonly string s_large = new('x', MessageLimits.MaxBytes);

    [Fact]
    public void Open_questions_of_all_clients_share_one_limit_and_small_ones_go_beyond_it()
    {
        var all = new Messengers(1);
        all[1].QueueBudget = Budget;
        var answerer = new Talker(all, 1);
        answerer.Listen("t", TopicRole.Answerer);
        Assert.Equal(Fitting - 1, Enumerable.Range(0, Fitting).Count(_ => Waits(s_large))); // each has an overhead
        Assert.True(Waits("small"));
        all.Pass(6_000);
        Assert.True(Waits(s_large));

        bool Waits(string text)
        {
            var asker = new Talker(all, 1);
            long question = asker.Ask("t", text);
            if (asker.IsPassedOn(question))
                return false;
            answerer.Take("t", TopicRole.Answerer);
            return asker.EndOf(question) is null;
        }
    }

    [Fact]
    public void Listeners_that_take_nothing_cannot_each_keep_a_message()
    {
        var all = new Messengers(1);
        all[1].QueueBudget = Budget;
        for (int i = 0; i <= 2 * Fitting; i++)
        {
            Assert.Equal(0, all[1].Lost);
            new Talker(all, 1).Listen($"t{i}");
            new Talker(all, 1).Publish($"t{i}", s_large);
            all.Run();
        }
        Assert.Equal(1, all[1].Lost);
    }
}
