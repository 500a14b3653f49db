using Quorate.Runtime.Joining;
using static Quorate.Runtime.Tests.Rivals.Namesake;

namespace Quorate.Runtime.Tests.Rivals;

/// <summary>Lets every pair of clusters with one name meet, through cards and through a notice (joining.md §7).</summary>
public class NamesakeRulesTests
{
    /// <summary>Enough time to become dormant, and then to wait for locks.</summary>
    private const long MeetingMicros = RivalRules.DormantMicros + 3 * LockMicros;

    /// <summary>Which cluster sees the other's new card first.</summary>
    private enum Order
    {
        Together,
        EarlierFirst,
        LaterFirst,
    }

    [Fact]
    public void Two_clusters_that_see_each_other_never_both_keep_serving()
    {
        foreach (var order in Enum.GetValues<Order>())
        foreach (var pair in NamesakePair.All)
            Meet(pair, order, now => Assert.False(now > 2 * Second && pair.Earlier.Serves && pair.Later.Serves, $"{pair}, {order}"));
    }

    [Fact]
    public void A_cluster_does_not_begin_to_serve_beside_one_that_serves()
    {
        foreach (var order in Enum.GetValues<Order>())
        foreach (var pair in NamesakePair.All.Where(static p => (p.Earlier.Past == Past.Serving) != (p.Later.Past == Past.Serving)))
        {
            var (serving, starting) = pair.Earlier.Serves ? (pair.Earlier, pair.Later) : (pair.Later, pair.Earlier);
            if (!starting.IsOfEarlierRelease)
                Meet(pair, order, _ => Assert.False(serving.Serves && starting.Serves, $"{pair}, {order}"));
        }
    }

    [Fact]
    public void Of_two_serving_clusters_the_earlier_continues_unless_it_was_given_up()
    {
        foreach (var order in Enum.GetValues<Order>())
        foreach (var pair in Current.Where(static p => p.Earlier.Serves && p.Later.Serves))
        {
            Meet(pair, order);

            bool seemsEarlier = pair.IsClockBehind && pair.Birth != Birth.Restored;
            Assert.True(pair.Later.Serves == (pair.IsOrdered || seemsEarlier) && pair.Earlier.Serves != pair.Later.Serves, $"{pair}");
        }
    }

    [Fact]
    public void A_serving_successor_outlasts_a_given_up_cluster_that_cannot_yield_and_no_other_is_dismissed()
    {
        foreach (var pair in NamesakePair.All)
        {
            bool isDismissed = pair.Later.Dismisses(pair.Earlier.Card, Second);
            Assert.True(isDismissed == pair is { IsOrdered: true, Earlier.IsOfEarlierRelease: true, Later.Serves: true }, $"{pair}");
            Assert.False(pair.Earlier.Dismisses(pair.Later.Card, Second));
            if (!isDismissed || pair.Later.Sighting.Origin == 0)
                continue;

            pair.Later.Poll(Second, pair.Earlier.Card);
            for (long now = 2 * Second; now < MeetingMicros; now += Second)
            {
                pair.Later.Poll(now);
                Assert.True(pair.Later.Serves == (!pair.Earlier.Serves || now >= Second + LockMicros), $"{pair}, at {now} µs");
            }
        }
    }

    /// <summary>Lists the pairs, as earlier and later cluster, that can end with an operator having to choose although one has a quorum.</summary>
    [Fact]
    public void Neither_cluster_serves_only_in_these_pairs()
    {
        var stuck = new SortedDictionary<string, SortedSet<Birth>>(StringComparer.Ordinal);
        foreach (var order in Enum.GetValues<Order>())
        foreach (var pair in Current.Where(static p => !p.IsClockBehind && (p.Earlier.HasQuorum || p.Later.HasQuorum)))
        {
            Meet(pair, order);
            string key = $"{pair.Earlier}, {pair.Later}";
            if (!pair.Earlier.Serves && !pair.Later.Serves)
                stuck[key] = [.. stuck.GetValueOrDefault(key, []), pair.Birth];
        }
        string actual = string.Join(
            '\n',
            stuck.Select(static s => $"{s.Key}: {(s.Value.Count == 5 ? "always" : string.Join(' ', s.Value))}")
        );
        Assert.True(
            actual
                == """
                Dormant without quorum, New: always
                Dormant, Dormant: always
                Dormant, Dormant without quorum: Restored RestoredFromThird Recovered Ordered
                New without quorum, New: always
                New, Dormant without quorum: always
                New, New: always
                New, New without quorum: always
                Serving, Dormant: Recovered Ordered
                Serving, Dormant without quorum: Recovered Ordered
                """.ReplaceLineEndings("\n"),
            actual
        );
    }

    [Fact]
    public void When_a_rival_that_has_served_is_gone_only_its_replacement_serves_and_only_after_its_locks()
    {
        foreach (var pair in Current.Where(static p => !p.IsClockBehind && p.Earlier.HasQuorum && p.Later.HasQuorum))
        {
            Meet(pair, Order.Together);
            if (pair.Earlier.Serves == pair.Later.Serves)
                continue;
            var loser = pair.Earlier.Serves ? pair.Later : pair.Earlier;
            bool isReplacement = loser == pair.Later && loser.Sighting.Origin != 0;

            for (long since = Second; since < MeetingMicros; since += Second)
            {
                loser.Poll(MeetingMicros + since);
                Assert.True(loser.Serves == (isReplacement && since >= LockMicros), $"{pair}, after {since} µs");
            }
        }
    }

    [Fact]
    public void The_notice_of_a_successor_stops_a_cluster_that_is_dormant_or_was_given_up()
    {
        foreach (
            var pair in Current.Where(static p => p is { IsClockBehind: false, Earlier.HasQuorum: true, Later.Sighting.IsSuccessor: true })
        )
        {
            bool continues = pair.Earlier.Past == Past.Serving && !pair.IsOrdered;
            pair.Earlier.Poll(0, hasReadNotices: false);
            Assert.Equal(pair.Earlier.Past == Past.Serving, pair.Earlier.Serves);

            for (long now = Second; now < MeetingMicros; now += Second)
            {
                pair.Earlier.Poll(now, notice: pair.Later.Sighting);
                Assert.True(pair.Earlier.Serves == continues, $"{pair}");
            }
        }
    }

    [Fact]
    public void A_member_that_has_restarted_stops_its_peers_for_the_same_rivals_as_one_that_serves()
    {
        foreach (var pair in Current)
        foreach (var (own, other) in new[] { (pair.Earlier, pair.Later), (pair.Later, pair.Earlier) })
        {
            CardFinding Find(ClusterSighting? stored, long servedAt) =>
                RivalRules.FindRival(new(own.Sighting, [other.Card], servedAt), new(stored, false, 0, false), 0);

            var serving = Find(null, 0);
            Assert.True(Find(serving.Rival, CardEvidence.LongAgo).StopsPeers == serving.StopsPeers, $"{pair}");
        }
    }

    [Fact]
    public void Of_two_rivals_the_same_one_is_reported_whichever_card_is_newer()
    {
        var pair = Current.First(static p => p is { IsClockBehind: false, Earlier.Serves: true });
        RivalCard[] cards = [pair.Later.Card, pair.Later.Card with { Sighting = pair.Later.Sighting with { Cluster = 9 } }];
        ulong Report(RivalCard[] ordered) =>
            RivalRules.FindRival(new(pair.Earlier.Sighting, ordered, 0), new(null, false, 0, false), 0).Reported!.Cluster;

        Assert.Equal((2UL, 2UL), (Report(cards), Report([cards[1], cards[0]])));
    }

    private static IEnumerable<NamesakePair> Current =>
        NamesakePair.All.Where(static p => !p.Earlier.IsOfEarlierRelease && !p.Later.IsOfEarlierRelease);

    /// <summary>Polls both clusters once per second. No card has arrived at the first poll.</summary>
    private static void Meet(NamesakePair pair, Order order, Action<long>? check = null)
    {
        var (first, second) = order == Order.LaterFirst ? (pair.Later, pair.Earlier) : (pair.Earlier, pair.Later);
        first.Poll(0, hasAskedAll: false);
        second.Poll(0, hasAskedAll: false);
        check?.Invoke(0);
        for (long now = Second; now <= MeetingMicros; now += Second)
        {
            var formerCard = first.Card;
            first.Poll(now, second.Card);
            second.Poll(now, order == Order.Together ? formerCard : first.Card);
            check?.Invoke(now);
        }
    }
}
