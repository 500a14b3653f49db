using Quorate.Runtime.Membership;
using Quorate.Runtime.Tests.Support;
using Quorate.Storage;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests the return of wiped members, removal notices, and the capacity for windows (storage.md §6.3, §6.4, sessions.md §4.3).
/// </summary>
public class MembershipTests
{
    private static readonly ClusterConfiguration s_five = new(
        Enumerable.Range(1, 5).Select(i => new ConfiguredMember(new ReplicaId((byte)i), 100 + (ulong)i, true, $"m{i}:1"))
    );

    private static ulong[] Linked(params (byte Id, ulong Directory)[] others)
    {
        var linked = new ulong[256];
        foreach (var (id, directory) in others)
            linked[id] = directory;
        return linked;
    }

    /// <summary>
    /// 1. B and D have returned wiped, and are learners.
    /// 2. The core keeps refusing to promote B, which lags in bytes although its report looks current.
    /// 3. D must still regain its vote.
    /// </summary>
    [Fact]
    public void A_member_whose_promotion_is_refused_does_not_block_the_return_of_another()
    {
        var present = s_five
            .With(new ConfiguredMember(new ReplicaId(2), 202, false, "m2:1", true))
            .With(new ConfiguredMember(new ReplicaId(4), 204, false, "m4:1", true));
        var linked = Linked((2, 202), (3, 103), (4, 204), (5, 105));
        var first = Membership.Membership.NextStep(present, new ReplicaId(1), default, linked, _ => true);
        Assert.Equal(2, first!.Value.Id.Value);
        var second = Membership.Membership.NextStep(present, new ReplicaId(1), first.Value.Id, linked, _ => true);
        Assert.Equal(4, second!.Value.Id.Value);
        Assert.True(second.Value.Next.IsVoter(new ReplicaId(4), 204));
        Assert.Equal(2, Membership.Membership.NextStep(present, new ReplicaId(1), second.Value.Id, linked, _ => true)!.Value.Id.Value);
    }

    [Fact]
    public void A_listed_member_that_is_dead_is_skipped()
    {
        var present = s_five.With(new ConfiguredMember(new ReplicaId(2), 202, false, "m2:1", true));
        var step = Membership.Membership.NextStep(present, new ReplicaId(1), default, Linked((3, 103), (4, 304), (5, 105)), _ => false);
        Assert.Equal(4, step!.Value.Id.Value);
        Assert.Equal(new ConfiguredMember(new ReplicaId(4), 304, false, "m4:1", true), step.Value.Next.Find(new ReplicaId(4)));
    }

    /// <summary>
    /// 1. D is removed while it is partitioned, so the core's last message to it is lost.
    /// 2. The partition heals, and no member answers D's vote requests.
    /// 3. D is told why, once.
    /// </summary>
    [Fact]
    public void A_removed_member_that_missed_the_last_message_learns_of_its_removal()
    {
        var cluster = new MemberCluster(3);
        cluster.StartAll(1, 2, 3);
        cluster.RunUntilServing();
        var fourth = cluster.Start(4, joins: true);
        cluster.Network.Run(500);
        Assert.Null(cluster.Change(MembershipChange.Add, 4));
        cluster.Network.Until(() => fourth.Member.Formed && fourth.Member.Sessions.Serving);
        var others = cluster.Nodes.Where(r => r != fourth).ToList();
        foreach (var other in others)
            cluster.Network.Hold(fourth.Endpoint, other.Endpoint);
        Assert.Null(cluster.Change(MembershipChange.Remove, 4));
        cluster.Network.Run(1000);
        foreach (var other in others)
        {
            cluster.Network.Cut(fourth.Endpoint, other.Endpoint);
            cluster.Network.Release(fourth.Endpoint, other.Endpoint);
        }
        cluster.Network.Until(() => fourth.LogLines.Exists(IsRemovalNotice), 5_000);
        Assert.NotNull(fourth.Member.Sessions.Configuration.Find(new ReplicaId(4))); // it did not learn this from the log
        Assert.False(fourth.Member.Sessions.Serving);
        cluster.Network.Run(5_000);
        Assert.Single(fourth.LogLines, n => IsRemovalNotice(n));
        Assert.Null(cluster.Change(MembershipChange.Add, 4));
        cluster.Network.Until(() => fourth.Member.Sessions.Serving, 30_000);
    }

    private static bool IsRemovalNotice(string note) =>
        note.StartsWith("this member was removed from the cluster", StringComparison.Ordinal);

    [Fact]
    public void A_list_that_differs_from_the_recorded_configuration_causes_one_warning()
    {
        var cluster = new MemberCluster(3);
        cluster.StartAll(1, 2, 3);
        cluster.RunUntilServing();
        cluster.Network.Run(1000);
        Assert.All(cluster.Nodes, r => Assert.DoesNotContain(r.LogLines, n => n.StartsWith("members:", StringComparison.Ordinal)));
        cluster.Start(4, joins: true);
        cluster.Network.Run(500);
        Assert.Null(cluster.Change(MembershipChange.Add, 4));
        cluster.Nodes.First(r => r.Id == 3).Endpoint.Kill();
        cluster.Network.Run(200);
        var again = cluster.Start(3); // with the list of three
        cluster.Network.Until(() => again.Member.Formed && again.Member.Sessions.Serving);
        cluster.Network.Run(2000);
        string line = Assert.Single(again.LogLines, n => n.StartsWith("members:", StringComparison.Ordinal));
        Assert.Contains("1=m1:1,2=m2:1,3=m3:1", line, StringComparison.Ordinal);
        Assert.Contains("4(learner)=m4:1", line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(4, 4, 64, 8, true)]
    [InlineData(4, 4, 64, 9, false)]
    [InlineData(4, 4, 16, 3, false)]
    [InlineData(4, 4, 24, 3, true)]
    [InlineData(2, 4, 64, 1, false)] // a window that is smaller than the largest entry
    public void The_windows_of_all_members_must_fit_into_half_a_segment(int window, int entry, int segment, int members, bool fits)
    {
        const int mib = 1024 * 1024;
        Assert.Equal(fits, new WindowCapacity(window * mib, entry * mib, segment * mib).Validate(members) is null);
    }

    [Fact]
    public void A_member_whose_windows_do_not_fit_refuses_to_start()
    {
        var cluster = new MemberCluster(17) { Protocol = Totem };
        var refusal = Assert.Throws<StorageRefusal>(() => cluster.Start(1));
        Assert.Equal(
            "segmentBytes is 8388608; with 17 members it must be at least 8912896: "
                + "their windows of 262144 bytes each must fit into half a segment",
            refusal.Message
        );
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(4, false)]
    public void A_pbft_member_approves_an_addition_only_if_its_windows_fit(int windows, bool fits)
    {
        var cluster = new PbftCluster(segmentBytes: 2 * windows * MemberNode.EntryBytes);
        var fifth = new ConfiguredMember(new ReplicaId(5), 1000, true, "m5:1", Key: cluster.KeyIssuer.New());
        (ChangeFailure? Failure, string Text)? answer = null;

        cluster[1].Member.Approve(fifth, default, (failure, text) => answer = (failure, text));
        cluster.Network.Until(() => answer is not null);

        Assert.Equal(fits ? null : ChangeFailure.Refused, answer!.Value.Failure);
        Assert.Equal(!fits, answer.Value.Text.Contains("with 5 members it must be at least", StringComparison.Ordinal));
    }

    [Fact]
    public void Windows_shrink_only_when_all_members_support_it()
    {
        var cluster = new MemberCluster(3) { SegmentBytes = 6 * MemberNode.EntryBytes };
        cluster.StartAll(1, 2, 3);
        cluster.Network.Until(() => cluster.HasLeader);
        Assert.Contains("older release", cluster.Change(MembershipChange.Add, 4), StringComparison.Ordinal);
        foreach (var node in cluster.Nodes)
            node.Member.Facts.Announce(MemberFeatures.AllRules);
        cluster.Network.Run(50);
        for (byte id = 4; id <= Limits.MaxMembers; id++)
            Assert.Null(cluster.Change(MembershipChange.Add, id));
        Assert.Contains("at most 64 members", cluster.Change(MembershipChange.Add, 65), StringComparison.Ordinal);
    }

    [Fact]
    public void Small_segments_allow_as_many_members_as_the_default_ones()
    {
        var small = new WindowCapacity(Limits.StreamWindowBytes, Limits.MaxEntryBytes, StorageOptions.SmallSegmentBytes, Shrinks: true);
        Assert.Null(small.Validate(Limits.MaxMembers));
        Assert.NotNull(small.Validate(Limits.MaxMembers + 1));
        Assert.Equal([9], Enumerable.Range(1, Limits.MaxMembers).Where(small.OutgrowsOldReleases));
    }

    [Fact]
    public void Ten_listed_members_do_not_form_a_cluster()
    {
        var cluster = new MemberCluster(10);
        cluster.StartAll(1, 2, 3, 4, 5, 6, 7, 8, 9, 10);
        cluster.Network.Until(() =>
            cluster.Nodes[0].LogLines.Exists(static n => n.Contains("at most 9 may vote", StringComparison.Ordinal))
        );
        Assert.DoesNotContain(cluster.Nodes, static r => r.Member.Formed);
    }

    private static GroupProtocol Totem => GroupProtocol.Find("totem", new AgreementOptions())!;
}
