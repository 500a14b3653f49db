using Quorate.Runtime.Health;

namespace Quorate.Tests.Http;

/// <summary>Tests how many further failures each kind of quorum tolerates.</summary>
public class FailureToleranceTests
{
    private static ClusterConfiguration Voters(int count, QuorumRule rule = default, Func<int, (byte Weight, byte Zone)>? of = null) =>
        new(
            Enumerable
                .Range(1, count)
                .Select(i =>
                {
                    var (weight, zone) = of?.Invoke(i) ?? ((byte)1, (byte)0);
                    return new ConfiguredMember(new ReplicaId((byte)i), 1, true, "", Weight: weight, Zone: zone);
                }),
            rule: rule
        );

    private static int MayFail(ClusterConfiguration configuration, params int[] gone) =>
        FailureTolerance.Of(configuration, id => !gone.Contains(id.Value));

    [Fact]
    public void A_majority_tolerates_the_failure_of_a_minority()
    {
        Assert.Equal((0, 1, 2), (MayFail(Voters(1)), MayFail(Voters(3)), MayFail(Voters(5))));
        Assert.Equal((0, -1, 1), (MayFail(Voters(3), 2), MayFail(Voters(3), 2, 3), MayFail(Voters(5), 4)));
    }

    /// <summary>One vote outweighs all others together, so only that member matters.</summary>
    [Fact]
    public void A_weighted_quorum_depends_on_the_heaviest_voter()
    {
        var heavy = Voters(3, new QuorumRule(QuorumKind.Weighted), i => (i == 1 ? (byte)3 : (byte)1, 0));
        Assert.Equal((0, 0, -1), (MayFail(heavy), MayFail(heavy, 2, 3), MayFail(heavy, 1)));
    }

    /// <summary>Three zones of three: a zone is lost with two of its members, and two zones must be lost.</summary>
    [Fact]
    public void A_zone_quorum_tolerates_the_loss_of_one_zone() =>
        Assert.Equal(3, MayFail(Voters(9, new QuorumRule(QuorumKind.Zones), i => (1, (byte)((i - 1) / 3)))));

    [Fact]
    public void Byzantine_and_flexible_quorums_use_their_own_thresholds() =>
        Assert.Equal(
            (1, 0, 1),
            (
                MayFail(Voters(4, new QuorumRule(QuorumKind.Byzantine))),
                MayFail(Voters(4, new QuorumRule(QuorumKind.Byzantine)), 4),
                MayFail(Voters(5, new QuorumRule(QuorumKind.Flexible, Election: 4, Write: 2)))
            )
        );
}
