using Quorate.Primitives.Convergent;
using Quorate.Typed.Gossip;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Gossip;

/// <summary>Tests catch-up, handover and failures among the gossip groups of several members.</summary>
public sealed class GossipSyncTests
{
    private const long Second = 1_000_000;

    private static byte[] Entry(int number) => GossipCluster.Key(PrimitiveKind.Map, number);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restarted_member_catches_up_without_waiting_for_a_timer(bool isLegacy)
    {
        var cluster = new GossipCluster(3, new GossipLimits { PageBytes = 32 * 1024, ContextBytes = 1024 }, isLegacy);
        for (int i = 0; i < 6_000; i++)
            cluster[1].Write(Entry(i), 100);
        cluster.Run();
        cluster[2].Restart();
        Assert.False(cluster[2].Groups.IsCaughtUp("a"));
        cluster.Run();
        Assert.True(cluster[2].Groups.IsCaughtUp("a"));
        Assert.Equal((6_000, cluster[1].State.Tree.Sum), (cluster[2].State.Count, cluster[2].State.Tree.Sum));
        Assert.InRange(cluster.LargestFrame, 1, isLegacy ? 140_000 : 34_000);
    }

    [Fact]
    public void A_context_loses_its_gaps_although_the_members_are_never_equal()
    {
        var cluster = new GossipCluster(2);
        for (int i = 0; i < 2_000; i++)
            cluster[1].Write(Entry(i % 2 == 0 ? i : -1), 1); // every other dot is replaced
        cluster.Run();
        cluster[2].Restart();
        cluster.Network = (kind, frame) =>
        {
            if (kind != GossipMessage.Changes)
                cluster[1].Write(Entry(-1), 1);
            return GossipCluster.DropChanges(kind, frame);
        };
        cluster.Run();
        Assert.Equal(1_001, cluster[2].State.Count);
        Assert.InRange(cluster[2].State.Seen.RangeCount, 1, 2);
    }

    [Fact]
    public void A_member_is_not_caught_up_while_a_page_is_missing_unless_the_peer_stays_silent()
    {
        var cluster = new GossipCluster(2);
        cluster[1].Write(Entry(1), 1);
        cluster.Run();
        cluster[2].Restart();
        cluster.Network = static (kind, frame) => kind == GossipMessage.Page ? null : frame;
        for (int second = 0; second < 10; second++)
        {
            cluster.Run(Second);
            Assert.False(cluster[2].Groups.IsCaughtUp("a"));
        }
        Assert.True(cluster[2].Groups.IsCaughtUp("b"));
        cluster.Run(5 * Second);
        Assert.True(cluster[2].Groups.IsCaughtUp("a"));
    }

    [Fact]
    public void A_peer_that_restarts_during_a_round_does_not_make_its_entries_count_as_removed()
    {
        var cluster = new GossipCluster(3);
        cluster[1].Write(Entry(1), 1);
        cluster.Run();
        cluster[3].IsCutOff = true;
        cluster[2].Restart();
        cluster.Network = static (kind, frame) => kind == GossipMessage.Page ? null : frame;
        cluster.Run();
        cluster[1].Restart();
        cluster.Network = static (_, frame) => frame;
        cluster.Run(Second);
        cluster[3].IsCutOff = false;
        cluster.Run(Second);
        Assert.All(cluster.Members, static m => Assert.Equal(1, m.State.Count));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_stopping_member_hands_over_what_only_it_has(bool isLegacy)
    {
        var cluster = new GossipCluster(2, isLegacy: isLegacy) { Network = GossipCluster.DropChanges };
        cluster[1].Write(Entry(1), 1);
        cluster.Run();
        cluster[1].Groups.Retire();
        Assert.Equal((false, 0), (cluster[1].Groups.IsHandedOver, cluster[2].State.Count));
        Assert.NotNull(cluster[1].Groups.UnavailableReasonOf("a"));
        cluster.Run();
        Assert.Equal((true, 1), (cluster[1].Groups.IsHandedOver, cluster[2].State.Count));
    }

    [Fact]
    public void A_removed_member_sends_its_clients_elsewhere()
    {
        var cluster = new GossipCluster(2);
        Assert.Null(cluster[1].Groups.UnavailableReasonOf("a"));
        cluster[1].IsRemoved = true;
        Assert.Contains("was removed", cluster[1].Groups.UnavailableReasonOf("a"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_cannot_hand_over_logs_a_warning()
    {
        var cluster = new GossipCluster(2) { Network = static (_, _) => null };
        cluster[1].Write(Entry(1), 1);
        cluster[1].Groups.Retire();
        cluster.Run();
        cluster[1].Groups.Stop();
        Assert.Contains("gossip group a: no other member confirmed", Assert.Single(cluster[1].LogLines), StringComparison.Ordinal);
    }

    [Fact]
    public void Data_is_unshared_until_a_reachable_member_has_pulled_it()
    {
        var cluster = new GossipCluster(2);
        cluster[2].IsCutOff = true;
        cluster.Run();
        Assert.False(cluster[1].Groups.HoldsUnsharedData("a"));
        cluster[1].Write(Entry(1), 1);
        Assert.True(cluster[1].Groups.HoldsUnsharedData("a"));
        cluster[2].IsCutOff = false;
        cluster.Run();
        cluster[1].Write(Entry(2), 1); // ordinary writes do not make the status flap
        Assert.False(cluster[1].Groups.HoldsUnsharedData("a"));
        cluster[2].Restart();
        cluster.Network = static (kind, frame) => kind == GossipMessage.Page ? null : frame;
        cluster.Run();
        Assert.True(cluster[1].Groups.HoldsUnsharedData("a"));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Entries_of_a_lost_member_are_unshared_until_another_member_has_pulled_them(bool restarts)
    {
        var cluster = new GossipCluster(3);
        int changes = 0;
        cluster.Network = (kind, frame) => kind == GossipMessage.Changes && changes++ > 0 ? null : frame;
        cluster[1].Write(Entry(1), 1);
        cluster.Run();
        Assert.Equal((1, 0), (cluster[2].State.Count, cluster[3].State.Count));
        Assert.False(cluster[2].Groups.HoldsUnsharedData("a"));

        cluster.Network = static (kind, frame) => kind == GossipMessage.Page ? null : frame;
        if (restarts)
            cluster[1].Restart();
        else
            cluster[1].IsCutOff = true;
        cluster.Run();
        Assert.True(cluster[2].Groups.HoldsUnsharedData("a"));

        cluster.Network = static (_, frame) => frame;
        cluster.Run(2 * Second);
        Assert.False(cluster[2].Groups.HoldsUnsharedData("a"));
    }

    [Fact]
    public void A_full_link_holds_a_bounded_queue_and_the_dropped_changes_are_pulled()
    {
        var cluster = new GossipCluster(2, new GossipLimits { QueueBytes = 10_000 });
        cluster[1].HasFullLinks = true;
        for (int i = 0; i < 500; i++)
        {
            cluster[1].Write(Entry(i), 1_000);
            cluster.Run();
        }
        var groups = cluster[1].Groups;
        Assert.InRange(groups.Memory.Live - groups.Find("a")!.MemoryBytes - groups.Find("b")!.MemoryBytes, 10_000, 12_000);
        cluster[1].HasFullLinks = false;
        cluster.Run(2 * Second);
        Assert.Equal(500, cluster[2].State.Count);
        long before = groups.Memory.Live;
        for (int i = 0; i < 500; i++)
            cluster[1].Remove(Entry(i));
        Assert.InRange(before - groups.Memory.Live, 500_000, 700_000);
    }

    [Fact]
    public void A_failure_in_one_group_closes_only_that_group_at_that_member()
    {
        var cluster = new GossipCluster(2);
        cluster[1].Groups.Find("a")!.Outbox.Add((0, [])); // a message without a kind breaks the send path
        cluster.Run();
        Assert.Contains("IndexOutOfRangeException", cluster[1].Groups.CloseReasonOf("a"), StringComparison.Ordinal);
        Assert.Contains("gossip group a is closed", cluster[1].LogLines[0], StringComparison.Ordinal);
        Assert.NotNull(cluster[1].Groups.UnavailableReasonOf("a"));
        Assert.Equal(AnswerCode.Done, cluster[1].Write(Entry(1), 1, group: "b"));
        cluster[2].Restart();
        cluster.Run();
        Assert.True(cluster[1].Groups.IsCaughtUp("a") && cluster[2].Groups.IsCaughtUp("a"));
        Assert.Equal(1, cluster[2].Groups.Find("b")!.State.Count);
    }

    [Fact]
    public void A_watch_that_fails_closes_its_group()
    {
        var groups = new GossipCluster(1)[1].Groups;
        Assert.False(groups.TryRun(groups.Find("b")!, static () => throw new InvalidOperationException("broken")));
        Assert.Equal((null, "InvalidOperationException: broken"), (groups.CloseReasonOf("a"), groups.CloseReasonOf("b")));
    }

    [Fact]
    public void A_request_that_fails_closes_its_group_and_sends_the_client_elsewhere()
    {
        var cluster = new GossipCluster(1);
        var answer = new ByteWriter();
        var reader = new ByteReader(new byte[sizeof(int)]);
        var beyondItsKey = new GossipRequest
        {
            Kind = GossipFrame.List,
            Key = Entry(1),
            ScopeBytes = 100,
        };
        Assert.True(cluster[1].Groups.Execute("a", beyondItsKey, ref reader, answer));
        Assert.Equal((byte)AnswerCode.Busy, answer.Written[0]);
        Assert.Equal((true, false), (cluster[1].Groups.CloseReasonOf("a") is not null, cluster[1].Groups.CloseReasonOf("b") is not null));
    }
}
