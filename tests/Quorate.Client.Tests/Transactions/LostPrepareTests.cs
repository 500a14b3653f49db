using Quorate.Client.Tests.Groups;
using Quorate.Wire;

namespace Quorate.Client.Tests.Transactions;

/// <summary>A transaction that was not decided has certainly not happened, even if the answer to its prepare is lost.</summary>
[Trait("Tier", "Slow")]
public class LostPrepareTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private const int Partition = 7;

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_session_that_is_lost_during_a_prepare_is_reported_as_not_committed(bool hasId)
    {
        using var end = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await using var cluster = new FakeGroups(member.Address);
        cluster.Put("shop", Partition);
        await using var client = cluster.Connect(seconds: 20);
        var (here, there) = (client.GetCounter($"root-{hasId}"), client.GetGroup("shop").GetCounter($"shop-{hasId}"));
        await there.GetAsync(end.Token);
        cluster.DropsAnswers = true;
        string? id = null;
        var committing = client.TransactAsync(
            async (transaction, token) =>
            {
                if (hasId)
                    id = await transaction.GetIdAsync(token);
                transaction.Add(here, 1);
                transaction.Add(there, 1);
                return true;
            },
            end.Token
        );
        await Wait.UntilAsync(() => cluster.DroppedAnswers != 0);

        cluster.Refuse(Partition, HandshakeResult.UnknownSession);

        var failure = await Assert.ThrowsAsync<QuorateUnavailableException>(() => committing);
        Assert.Contains("not committed: the members did not answer its prepare request", failure.Message, StringComparison.Ordinal);
        Assert.Equal(0, await here.GetAsync(end.Token));
        if (id is not null)
            Assert.Equal(TransactionOutcome.Never, await client.GetOutcomeAsync(id, end.Token));
    }
}
