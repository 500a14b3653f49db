using Quorate.Protocols.Totem;

namespace Quorate.Protocols.Tests.Totem;

/// <summary>Tests which log an epoch starts from (totem.md §10 P3, §17 H3).</summary>
public class EpochPlanTests
{
    private static readonly ClusterConfiguration s_voters = new(
        Enumerable.Range(1, 3).Select(id => new ConfiguredMember(new ReplicaId((byte)id), (ulong)id, true, $"n{id}"))
    );

    [Fact]
    public void A_log_of_a_newer_epoch_wins_over_a_longer_one()
    {
        var plan = EpochPlan.Of([Report(1, epoch: 1, last: 9), Report(2, epoch: 2, last: 4)]);
        Assert.Equal(new ReplicaId(2), plan?.Best);
    }

    [Fact]
    public void A_damaged_log_is_not_selected_even_if_it_is_the_most_recent()
    {
        var plan = EpochPlan.Of([
            Report(1, epoch: 2, last: 9) with
            {
                IsIntact = false,
            },
            Report(2, epoch: 2, last: 5),
            Report(3, epoch: 2, last: 4),
        ]);
        Assert.Equal(new ReplicaId(2), plan?.Best);
    }

    private static LogReport Report(byte id, ulong epoch, long last) =>
        new(new ReplicaId(id), id, new LogClaim(epoch, last), true, new ConfigurationAt(0, s_voters), default, []);
}
