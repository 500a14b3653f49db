using Quorate.Protocols.Pbft;
using Digest = Quorate.Protocols.Pbft.Digest;

namespace Quorate.Protocols.Tests.Pbft;

/// <summary>
/// Tests the computation that preserves decisions across views (pbft.md §6.3) with its examples and with random histories.
/// </summary>
public class NewViewPlanTests
{
    private static readonly Electorate s_four = Electorate(4);

    private static Electorate Electorate(int n) =>
        new(
            0,
            0,
            new ClusterConfiguration(Enumerable.Range(1, n).Select(i => new ConfiguredMember(new ReplicaId((byte)i), (ulong)i, true, "")))
        );

    private static Digest Of(char batch) => Digest.Of([(byte)batch]);

    private static PreparedCertificate Prepared(Electorate e, ulong view, long slot, Digest digest)
    {
        var primary = e.PrimaryOf(new View(0, view));
        return new PreparedCertificate(
            new View(0, view),
            slot,
            digest,
            new Seal(primary, new byte[1]),
            [.. e.Voters.Where(v => v != primary).Take(e.Quorum - 1).Select(v => new Seal(v, new byte[1]))]
        );
    }

    private static StableCheckpoint Stable(Electorate e, long slot)
    {
        var membership = new Membership([e]);
        return new StableCheckpoint(
            new StateAt(slot, default, 0, default, membership.Digest),
            [.. e.Voters.Take(e.Quorum).Select(v => new Seal(v, new byte[1]))],
            membership
        );
    }

    private static Signed<ViewChange> From(int member, ulong view, long stable, params PreparedCertificate[] prepared) =>
        new(
            new ViewChange(new View(0, view), stable == 0 ? null : Stable(s_four, stable), prepared),
            new Seal(s_four.Voters[member], new byte[1])
        );

    private static string Describe(NewViewPlan plan) =>
        $"{plan.First}: " + string.Join(" ", plan.Chosen.Select(d => d.IsNull ? "null" : "bdegABc".First(c => Of(c) == d).ToString()));

    [Fact]
    public void Example_1_a_checkpoint_covers_what_lies_below_and_gaps_are_null()
    {
        var plan = NewViewPlan.Of([
            From(1, 3, 4, Prepared(s_four, 2, 5, Of('e'))),
            From(2, 3, 0, Prepared(s_four, 0, 2, Of('b')), Prepared(s_four, 1, 4, Of('d'))),
            From(3, 3, 0, Prepared(s_four, 1, 7, Of('g'))),
        ]);
        Assert.Equal("5: e null g", Describe(plan));
    }

    [Fact]
    public void Example_2_the_highest_view_wins_over_the_larger_number()
    {
        var a = Prepared(s_four, 0, 1, Of('A'));
        Assert.Equal(
            "1: B",
            Describe(NewViewPlan.Of([From(0, 2, 0, a), From(2, 2, 0, Prepared(s_four, 1, 1, Of('B'))), From(3, 2, 0, a)]))
        );
    }

    [Fact]
    public void Example_3_nothing_prepared_nothing_is_planned() =>
        Assert.Equal("1: ", Describe(NewViewPlan.Of([From(0, 1, 0), From(1, 1, 0), From(2, 1, 0)])));

    [Fact]
    public void Example_4_the_gaps_before_a_prepared_slot_are_null() =>
        Assert.Equal(
            "1: null null c",
            Describe(NewViewPlan.Of([From(0, 1, 0), From(1, 1, 0, Prepared(s_four, 0, 3, Of('c'))), From(2, 1, 0)]))
        );

    [Fact]
    public void The_order_of_the_view_changes_does_not_matter()
    {
        Signed<ViewChange>[] v =
        [
            From(1, 3, 4, Prepared(s_four, 2, 5, Of('e'))),
            From(2, 3, 0, Prepared(s_four, 1, 4, Of('d'))),
            From(3, 3, 0, Prepared(s_four, 1, 7, Of('g'))),
        ];
        Assert.Equal(Describe(NewViewPlan.Of(v)), Describe(NewViewPlan.Of([v[2], v[0], v[1]])));
    }

    public static TheoryData<string, bool> Changes =>
        new()
        {
            { "whole", true },
            { "too few", false },
            { "the primary twice", false },
            { "one backup twice", false },
            { "of its own view", false },
            { "over the window", false },
            { "not in order", false },
            { "another's configuration", false },
        };

    /// <summary>One invalid entry invalidates the whole view change (concord PR 50; sawtooth e7b4ba2, 180ceed).</summary>
    [Theory, MemberData(nameof(Changes))]
    public void A_view_change_is_valid_only_if_every_entry_is(string what, bool holds)
    {
        var good = Prepared(s_four, 0, 2, Of('b'));
        PreparedCertificate[] entries = what switch
        {
            "too few" => [good, new PreparedCertificate(good.View, 3, good.Digest, good.Primary, good.Backups[..1])],
            "the primary twice" => [new PreparedCertificate(good.View, 2, good.Digest, good.Primary, [good.Primary, good.Backups[0]])],
            "one backup twice" => [new PreparedCertificate(good.View, 2, good.Digest, good.Primary, [good.Backups[0], good.Backups[0]])],
            "of its own view" => [Prepared(s_four, 1, 2, Of('b'))],
            "over the window" => [good, Prepared(s_four, 0, 9, Of('b'))],
            "not in order" => [Prepared(s_four, 0, 3, Of('b')), good],
            "another's configuration" => [new PreparedCertificate(new View(1, 0), 2, good.Digest, good.Primary, good.Backups)],
            _ => [good],
        };
        Assert.Equal(holds, NewViewPlan.IsValid(new ViewChange(new View(0, 1), null, entries), s_four, true, 8));
    }

    /// <summary>
    /// Generates histories of a few slots over many views. Each view is planned from a random quorum, in which Byzantine members hide or
    /// show any certificate that they ever held. Random members then prepare the planned batch, or a new one in an unplanned slot. A batch
    /// that may have been decided must be in every later plan.
    /// </summary>
    [Theory, InlineData(4), InlineData(5), InlineData(6), InlineData(7)]
    public void What_was_committed_is_in_every_later_plan(int members)
    {
        var e = Electorate(members);
        int byzantine = (members - 1) / 3,
            committed = 0;
        int seeds = (int)Amounts.Of(300, 1_000);
        for (ulong seed = 0; seed < (ulong)seeds; seed++)
        {
            var chance = new Prng(seed);
            var held = new SortedDictionary<long, PreparedCertificate>[members]; // by slot: the certificate of the highest view
            var shown = new List<PreparedCertificate>(); // everything that Byzantine members can show
            for (int i = 0; i < members; i++)
                held[i] = [];
            var decided = new SortedDictionary<long, Digest>();
            for (ulong view = 1; view < 8; view++)
            {
                var quorum = Enumerable
                    .Range(0, members)
                    .OrderBy(_ => chance.Next())
                    .Take(e.Quorum + (int)chance.Below(members - e.Quorum + 1))
                    .ToArray();
                var changes = quorum
                    .Select(i => new Signed<ViewChange>(
                        new ViewChange(new View(0, view), null, [.. Show(i, view)]),
                        new Seal(e.Voters[i], new byte[1])
                    ))
                    .ToArray();
                Assert.All(changes, c => Assert.True(NewViewPlan.IsValid(c.Statement, e, true, 8)));
                var plan = NewViewPlan.Of(changes);
                foreach (var (slot, digest) in decided)
                    Assert.True(slot <= plan.Last && plan.Chosen[slot - 1] == digest, $"seed {seed}, view {view}: slot {slot}");
                for (long slot = 1; slot <= 4; slot++)
                {
                    var digest = slot <= plan.Last ? plan.Chosen[slot - 1] : Digest.Of([(byte)chance.Below(250), (byte)view]);
                    if (chance.Chance(0.3))
                        continue;
                    var certificate = Prepared(e, view, slot, digest);
                    shown.Add(certificate);
                    int honest = 0;
                    for (int i = byzantine; i < members; i++)
                    {
                        if (!chance.Chance(0.5))
                            continue;
                        held[i][slot] = certificate;
                        honest++;
                    }
                    if (honest < e.Quorum - byzantine || !decided.TryAdd(slot, digest))
                        continue;
                    committed++;
                }
            }

            IEnumerable<PreparedCertificate> Show(int member, ulong view) =>
                member >= byzantine
                    ? held[member].Values
                    : shown
                        .Where(p => p.View.Number < view && chance.Chance(0.5))
                        .GroupBy(p => p.Slot)
                        .OrderBy(g => g.Key)
                        .Select(g => g.First());
        }
        Assert.True(committed > seeds / 2, $"{committed} decisions are too few for a meaningful test");
    }
}
