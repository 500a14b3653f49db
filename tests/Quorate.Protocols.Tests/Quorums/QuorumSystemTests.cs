using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Tests;

public class QuorumSystemTests
{
    private readonly ref struct Mask(int bits) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => bits >> voter.Id.Value - 1 & 1;
    }

    private readonly ref struct Values(ReadOnlySpan<long> of) : IVoterValues
    {
        private readonly ReadOnlySpan<long> _of = of;

        public long ValueOf(ConfiguredMember voter) => _of[voter.Id.Value - 1];
    }

    /// <summary>
    /// Checks every valid combination of weights, zones and sizes: each election quorum intersects each write quorum, and a superset of a
    /// quorum is also a quorum.
    /// </summary>
    [Fact]
    public void Every_election_quorum_intersects_every_write_quorum()
    {
        int systems = 0;
        for (ulong seed = 1; seed <= 1_500; seed++)
        {
            var configuration = Draw(seed);
            if (configuration.VoterCount == 0 || QuorumSystem.Validate(configuration) is not null)
                continue;
            systems++;
            int n = configuration.Members.Length,
                all = (1 << n) - 1;
            for (int elect = 0; elect <= all; elect++)
            {
                bool elects = QuorumSystem.Reached(configuration, QuorumPhase.Election, new Mask(elect)) >= 1;
                // The voters outside an election quorum must not form a write quorum.
                Assert.False(
                    elects && QuorumSystem.Reached(configuration, QuorumPhase.Write, new Mask(all & ~elect)) >= 1,
                    $"{configuration.Rule} of seed {seed}: {elect:b} does not intersect {all & ~elect:b}"
                );
                Assert.True(
                    !elects
                        || QuorumSystem.Reached(configuration, QuorumPhase.Election, new Mask(elect | (1 << (int)(seed % (ulong)n)))) >= 1
                );
                Assert.Equal(
                    QuorumSystem.Reached(configuration, QuorumPhase.Write, new Mask(all & ~elect)) < 1,
                    QuorumSystem.IntersectsEveryQuorum(configuration, QuorumPhase.Write, new Mask(elect))
                );
            }
        }
        Assert.InRange(systems, 700, 1_499);
    }

    [Fact]
    public void The_result_is_the_largest_value_that_a_quorum_has_reached()
    {
        for (ulong seed = 1; seed <= 500; seed++)
        {
            var configuration = Draw(seed);
            var chance = new Prng(seed);
            long[] values = [.. configuration.Members.Select(_ => chance.Below(6))];
            long best = Majorities.Nothing;
            for (long v = 0; v < 6; v++)
            {
                int mask = 0;
                for (int i = 0; i < values.Length; i++)
                    if (values[i] >= v)
                        mask |= 1 << i;
                if (QuorumSystem.Reached(configuration, QuorumPhase.Write, new Mask(mask)) >= 1)
                    best = v;
            }
            long reached = QuorumSystem.Reached(configuration, QuorumPhase.Write, new Values(values));
            Assert.Equal(best, reached);
        }
    }

    [Theory]
    [InlineData(3, 3, 6, "might not intersect")]
    [InlineData(4, 3, 6, null)]
    [InlineData(7, 1, 6, "not possible")]
    [InlineData(6, 0, 6, "not possible")]
    public void Quorum_sizes_that_may_not_intersect_are_refused(byte elect, byte write, int voters, string? why)
    {
        var refusal = QuorumSystem.Validate(
            new ClusterConfiguration(
                Enumerable.Range(1, voters).Select(i => new ConfiguredMember(new ReplicaId((byte)i), 1, true, "")),
                rule: new QuorumRule(QuorumKind.Flexible, elect, write)
            )
        );
        if (why is null)
            Assert.Null(refusal);
        else
            Assert.Contains(why, refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void Votes_without_weight_are_refused_and_the_rule_travels_with_the_configuration()
    {
        var members = Enumerable
            .Range(1, 3)
            .Select(i => new ConfiguredMember(new ReplicaId((byte)i), (ulong)i, true, "h:" + i, Weight: 0, Zone: (byte)i));
        var none = new ClusterConfiguration(members, rule: new QuorumRule(QuorumKind.Weighted));
        Assert.Equal("no voter has any weight", QuorumSystem.Validate(none));
        var back = ClusterConfiguration.Decode(none.Encode())!;
        Assert.Equal(none.Rule, back.Rule);
        Assert.Equal(none.Members, back.Members);
        var plain = new ClusterConfiguration([new ConfiguredMember(new ReplicaId(1), 5, true, "h:1")]);
        Assert.Equal(1, plain.Encode()[0]); // the format of release 0.1.0
    }

    private static ClusterConfiguration Draw(ulong seed)
    {
        var chance = new Prng(seed);
        int n = 1 + (int)chance.Below(7);
        var rule =
            (QuorumKind)chance.Below(4) is var kind && kind == QuorumKind.Flexible
                ? new QuorumRule(kind, (byte)chance.Below(n + 1), (byte)chance.Below(n + 1))
                : new QuorumRule(kind);
        return new ClusterConfiguration(
            Enumerable
                .Range(1, n)
                .Select(i => new ConfiguredMember(
                    new ReplicaId((byte)i),
                    (ulong)i,
                    chance.Chance(0.9),
                    "",
                    Weight: (byte)chance.Below(4),
                    Zone: (byte)chance.Below(3)
                )),
            rule: rule
        );
    }
}
