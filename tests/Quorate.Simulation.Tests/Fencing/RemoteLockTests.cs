using Quorate.Simulation.Fencing;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Fencing;

/// <summary>Tests fences whose lock is in a different partition from the data (primitives.md §4).</summary>
public class RemoteLockTests
{
    private const int Root = 0;
    private static readonly SimLock s_night = new(PrimitiveKind.Lock, FenceCluster.GroupName, "night");
    private readonly FenceCluster _cluster = new(members: 3, maxMarks: 2);
    private readonly FenceClient _client;
    private string _reason = "";

    public RemoteLockTests()
    {
        _cluster.CreateGroup("raft", partitions: 3, replicas: 1);
        _client = _cluster.NewClient();
    }

    [Fact]
    public void The_holder_passes_whichever_partition_is_ahead()
    {
        for (int i = 0; i < 30; i++)
            Acquire(s_night).Release();
        var ahead = Acquire(s_night);
        var behind = Acquire(new SimLock(PrimitiveKind.Election, "", "night"));
        foreach (int partition in _cluster.Partitions)
        {
            Assert.Equal(AnswerCode.Done, Send(partition, FenceUse.Mark, s_night, ahead.Token));
            Assert.Equal(AnswerCode.Done, Send(partition, FenceUse.Write, behind.Lock, behind.Token));
        }
    }

    [Fact]
    public void A_made_up_token_is_rejected_and_does_not_shut_out_the_holder()
    {
        var grant = Acquire(s_night);
        foreach (int partition in _cluster.Partitions)
        {
            foreach (var use in Enum.GetValues<FenceUse>())
            {
                Assert.Equal(AnswerCode.Invalid, Send(partition, use, s_night, grant.Token + 1));
                Assert.Contains("was never issued for lock \"night\" in group \"Shop\"", _reason, StringComparison.Ordinal);
                Assert.Equal(AnswerCode.Done, Send(partition, use, s_night, grant.Token));
            }
        }
    }

    [Fact]
    public void Every_kind_of_request_shuts_out_earlier_holders_in_its_own_partition_only()
    {
        foreach (var use in Enum.GetValues<FenceUse>())
        {
            var first = Acquire(s_night);
            first.Release();
            Assert.Equal(AnswerCode.Done, Send(Root, use, s_night with { Group = "SHOP" }, Acquire(s_night, thenRelease: true).Token));
            Assert.Equal(AnswerCode.Fenced, Send(Root, use, s_night, first.Token));
            Assert.Equal(AnswerCode.Done, Send(_cluster.Partitions[1], use, s_night, first.Token));
        }
    }

    [Fact]
    public void After_its_mark_is_evicted_the_holder_passes_and_the_earlier_holder_does_not()
    {
        var first = Acquire(s_night, thenRelease: true);
        var second = Acquire(s_night);
        foreach (var use in Enum.GetValues<FenceUse>())
        {
            Assert.Equal(AnswerCode.Done, Send(Root, use, s_night, second.Token));
            EvictMarksOfRoot();
            Assert.Equal(AnswerCode.Fenced, Send(Root, use, s_night, first.Token));
            EvictMarksOfRoot();
        }
    }

    [Fact]
    public void An_unreachable_lock_makes_only_unconfirmed_fences_unavailable()
    {
        var other = s_night with { Kind = PrimitiveKind.Election };
        var (marked, unmarked) = (Acquire(s_night), Acquire(other));
        Assert.Equal(AnswerCode.Done, Send(Root, FenceUse.Mark, s_night, marked.Token));
        var home = _cluster.Members.Single(m => m.Member.Groups!.Find(_cluster.PartitionOf(s_night)) is not null);
        home.Kill();

        Assert.Equal(AnswerCode.Done, Send(Root, FenceUse.Write, s_night, marked.Token));
        foreach (var use in Enum.GetValues<FenceUse>())
        {
            Assert.Equal(AnswerCode.Locked, Send(Root, use, other, unmarked.Token));
            Assert.Contains("the partition of election \"night\" in group \"Shop\" did not respond", _reason, StringComparison.Ordinal);
        }
        home.Start();
        _cluster.RunUntil(
            () => home.Member.Groups!.Find(_cluster.PartitionOf(s_night))?.Sessions.Serving == true,
            "the lock's partition serves again"
        );
        Assert.Equal(AnswerCode.Done, Send(Root, FenceUse.Write, other, unmarked.Token));
    }

    [Fact]
    public void A_group_that_is_created_again_continues_the_tokens_of_its_name()
    {
        var old = Acquire(s_night);
        Assert.Equal(AnswerCode.Done, Send(Root, FenceUse.Write, s_night, old.Token));
        _cluster.DeleteGroup();
        Assert.Equal(AnswerCode.Invalid, Send(Root, FenceUse.Write, s_night, old.Token + 1));
        Assert.Contains("the group does not exist", _reason, StringComparison.Ordinal);

        _cluster.CreateGroup("zab", partitions: 2, replicas: 3, name: "SHOP");
        var again = s_night with { Group = "SHOP" };
        Assert.Equal(AnswerCode.Done, Send(Root, FenceUse.Write, again, Acquire(again).Token));
        Assert.Equal(AnswerCode.Fenced, Send(Root, FenceUse.Write, s_night, old.Token));
        EvictMarksOfRoot();
        Assert.Equal(AnswerCode.Fenced, Send(Root, FenceUse.Write, s_night, old.Token));
    }

    /// <summary>The first release of the wire protocol documented only the lock's name, wherever the lock and the data are.</summary>
    [Theory, InlineData(0), InlineData(100), Trait("Tier", "Slow")]
    public void A_name_without_its_group_has_the_same_mark_whichever_partition_is_ahead(int rootGrants)
    {
        for (int i = 0; i < rootGrants; i++)
            Acquire(new SimLock(PrimitiveKind.Lock, "", "other"), thenRelease: true);
        var bare = s_night with { Group = "" };
        foreach (int partition in _cluster.Partitions)
        {
            foreach (var use in Enum.GetValues<FenceUse>())
            {
                var earlier = Acquire(s_night);
                Assert.Equal(AnswerCode.Done, Send(partition, use, bare, earlier.Token));
                foreach (var spelling in new[] { s_night, bare, bare })
                {
                    earlier.Release();
                    var later = Acquire(s_night);
                    Assert.Equal(AnswerCode.Done, Send(partition, use, spelling, later.Token));
                    Assert.Equal(AnswerCode.Fenced, Send(partition, use, bare, earlier.Token));
                    Assert.Equal(AnswerCode.Fenced, Send(partition, use, s_night, earlier.Token));
                    Assert.Equal(AnswerCode.Invalid, Send(partition, use, bare, later.Token + (1L << 40)));
                    earlier = later;
                }
                earlier.Release();
            }
        }
    }

    [Fact]
    public void A_bare_token_that_was_never_used_is_refused_after_a_later_holder_named_the_group()
    {
        int home = _cluster.PartitionOf(s_night);
        var earlier = Acquire(s_night, thenRelease: true);
        Assert.Equal(AnswerCode.Done, Send(home, FenceUse.Write, s_night, Acquire(s_night).Token));
        Assert.Equal(AnswerCode.Fenced, Send(home, FenceUse.Write, s_night with { Group = "" }, earlier.Token));
    }

    [Fact]
    public void A_made_up_bare_token_does_not_shut_out_the_holder_in_a_group()
    {
        var (bare, grant) = (s_night with { Group = "" }, Acquire(s_night));
        for (int i = 0; i < 30; i++)
            Acquire(new SimLock(PrimitiveKind.Lock, "", "other"), thenRelease: true);
        foreach (int partition in _cluster.Partitions)
        {
            Send(partition, FenceUse.Mark, bare, grant.Token + 1);
            Assert.Equal(AnswerCode.Done, Send(partition, FenceUse.Write, bare, grant.Token));
        }
    }

    [Fact]
    public void Locks_of_one_name_in_the_default_group_and_in_another_fence_separately()
    {
        var (bare, home) = (s_night with { Group = "" }, _cluster.PartitionOf(s_night));
        var earlier = Acquire(bare, thenRelease: true);
        var ofRoot = Acquire(bare);
        Assert.Equal(AnswerCode.Done, Send(home, FenceUse.Write, bare, ofRoot.Token));
        FenceClient.Grant ofGroup;
        while ((ofGroup = Acquire(s_night)).Token <= ofRoot.Token)
            ofGroup.Release();
        for (int i = 0; i < 2; i++)
        {
            Assert.Equal(AnswerCode.Done, Send(home, FenceUse.Write, bare, ofGroup.Token));
            Assert.Equal(AnswerCode.Fenced, Send(home, FenceUse.Write, bare, earlier.Token));
            Assert.Equal(AnswerCode.Done, Send(home, FenceUse.Write, bare, ofRoot.Token));
        }
    }

    private void EvictMarksOfRoot()
    {
        string prefix = $"at {_cluster.Schedule.NowMicros}: ";
        for (int i = 0; i < _cluster.SpaceLimits.FenceMarks; i++)
        {
            var filler = Acquire(new SimLock(PrimitiveKind.Lock, "", prefix + i));
            Assert.Equal(AnswerCode.Done, Send(Root, FenceUse.Mark, filler.Lock, filler.Token));
        }
    }

    private FenceClient.Grant Acquire(SimLock wanted, bool thenRelease = false)
    {
        var grant = _client.Acquire(wanted, _cluster.PartitionOf(wanted));
        _cluster.RunUntil(() => grant.IsHeld, $"{wanted} is granted");
        if (thenRelease)
            grant.Release();
        return grant;
    }

    private AnswerCode? Send(int partition, FenceUse use, SimLock fence, long token)
    {
        (AnswerCode? Code, bool IsOver) answer = default;
        _client.Send(partition, use, fence, token, (code, reason) => (answer, _reason) = ((code, true), reason));
        _cluster.RunUntil(() => answer.IsOver, "the request is answered");
        return answer.Code;
    }
}
