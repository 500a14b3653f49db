using Quorate.Runtime.Membership;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests complete members (storage.md §6): formation, the return of a wiped member, joining, and a transfer in the turn of a write.
/// </summary>
public class MemberTests
{
    private protected virtual GroupProtocol Protocol { get; } =
        GroupProtocol.Raft(new Protocols.Raft.RaftOptions { MaxEntryBytes = MemberNode.EntryBytes });

    private MemberCluster Listed(int members, bool withQuorum = false) => new(members, withQuorum) { Protocol = Protocol };

    private protected MemberCluster Formed(params byte[] ids)
    {
        var cluster = Listed(ids.Length);
        cluster.StartAll(ids);
        cluster.RunUntilServing();
        return cluster;
    }

    [Fact]
    public void A_cluster_of_three_forms_only_when_the_third_member_starts()
    {
        var cluster = Listed(3);
        cluster.StartAll(1, 2);
        cluster.Network.Run(3000);
        Assert.All(cluster.Nodes, r => Assert.False(r.Member.Formed));
        Assert.All(cluster.Nodes, r => Assert.Single(r.LogLines, n => n.StartsWith("waiting for member 3 (")));
        cluster.Start(3);
        cluster.Network.Until(() => cluster.Nodes.TrueForAll(r => r.Member.Formed && r.Member.Sessions.Serving));
        Assert.Single(cluster.Nodes.Select(r => r.Member.Store.Identity.ClusterId).Distinct());
    }

    [Fact]
    public void A_majority_forms_a_cluster_if_that_is_enabled_and_the_third_member_joins_later()
    {
        var cluster = Listed(3, withQuorum: true);
        cluster.StartAll(1, 2);
        cluster.Network.Until(() => cluster.HasLeader);
        cluster.Start(3);
        cluster.Network.Until(() => cluster.Nodes.TrueForAll(r => r.Member.Formed && r.Member.Sessions.Serving));
        cluster.Network.Until(() => cluster.Leader.Member.Sessions.Configuration.VoterCount == 3);
        Assert.Single(cluster.Nodes.Select(r => r.Member.Store.Identity.ClusterId).Distinct());
    }

    /// <summary>
    /// 1. A member has offered a configuration.
    /// 2. A listed member loses its directory before the cluster forms.
    /// 3. A later offer replaces the first one at all members.
    /// </summary>
    [Fact]
    public void An_offer_is_replaced_when_a_listed_member_returns_with_another_directory()
    {
        var cluster = Listed(3);
        cluster.StartAll(1, 2, 3);
        cluster.Network.Until(() => cluster.Nodes[0].Member.Store.Identity.BootstrapState.Length > 0);
        Assert.False(cluster.Nodes[0].Member.Formed);
        cluster.Nodes[2].Endpoint.Kill();
        cluster.Network.Run(500);
        Assert.False(cluster.Nodes[0].Member.Formed);
        var third = cluster.Start(3);
        cluster.Network.Until(() => cluster.Nodes.TrueForAll(r => r.Member.Formed && r.Member.Sessions.Serving));
        Assert.Single(cluster.Nodes.Select(r => r.Member.Store.Identity.ClusterId).Distinct());
        Assert.True(cluster.Leader.Member.Sessions.Configuration.IsVoter(new ReplicaId(3), third.Member.Store.Identity.Directory));
    }

    [Fact]
    public void A_wiped_member_regains_its_vote_automatically_through_two_changes()
    {
        var cluster = Formed(1, 2, 3);
        var client = cluster.OpenSession(cluster.Leader);
        client.Write("before");
        cluster.Network.Until(() => client.Unapplied == 0);
        byte id = cluster.Nodes.First(r => !r.Member.Sessions.Leading).Id;
        cluster.Nodes.First(r => r.Id == id).Endpoint.Kill();
        cluster.Network.Run(200);
        var again = cluster.Start(id);
        ulong directory = again.Member.Store.Identity.Directory;
        bool learned = false;
        cluster.Network.Until(() =>
        {
            if (!cluster.HasLeader)
                return false; // between two configurations
            var c = cluster.Leader.Member.Sessions.Configuration;
            learned |= c.Find(new ReplicaId(id)) is { Voter: false, Returning: true } && c.VoterCount == 2;
            return c.IsVoter(new ReplicaId(id), directory);
        });
        Assert.True(learned, "the old directory must lose its vote in a separate change");
        cluster.Network.Until(() => again.Member.Sessions.Serving && again.Machine.Written.Contains("before"));
        cluster.OpenSession(again).Write("after");
        cluster.Network.Until(() => cluster.Nodes.TrueForAll(r => r.Machine.Written.Contains("after")));
    }

    [Fact]
    public void A_new_member_becomes_a_learner_and_a_voter_and_can_be_removed_and_added_again()
    {
        var cluster = Formed(1, 2, 3);
        var client = cluster.OpenSession(cluster.Leader);
        client.Write("before");
        var joiner = cluster.Start(4, joins: true);
        cluster.Network.Run(1000);
        Assert.False(joiner.Member.Formed);
        Assert.Null(cluster.Change(MembershipChange.Add, 4));
        cluster.Network.Until(() => joiner.Member.Formed && joiner.Member.Sessions.Serving);
        Assert.Equal(cluster.Nodes[0].Member.Store.Identity.ClusterId, joiner.Member.Store.Identity.ClusterId);
        Assert.Null(cluster.Change(MembershipChange.Promote, 4));
        cluster.Network.Until(() => joiner.Member.Sessions.Configuration.VoterCount == 4);
        var there = cluster.OpenSession(joiner);
        there.Write("there");
        cluster.Network.Until(() => there.Unapplied == 0);
        if (cluster.Leader == joiner)
            return;
        Assert.Null(cluster.Change(MembershipChange.Remove, 4));
        cluster.Network.Until(() => there.DisconnectReason is not null);
        Assert.False(joiner.Member.Sessions.Serving);
        Assert.Null(cluster.Change(MembershipChange.Add, 4));
        cluster.Network.Until(() => joiner.Member.Sessions.Serving, 30_000);
        cluster.OpenSession(joiner).Write("again");
        cluster.Network.Until(() => cluster.Nodes.TrueForAll(r => r.Machine.Written.SequenceEqual(["before", "there", "again"])));
    }

    /// <summary>
    /// 1. A client's write and an operator's transfer arrive in the same turn, and the transfer's target is paused.
    /// 2. The write is prepared and has its number. If the core refused it, it would be in no log.
    /// 3. The transfer is abandoned. The next number would be logged after a gap, and apply would stop the member.
    /// </summary>
    [Fact]
    public void A_transfer_in_the_turn_of_a_write_does_not_lose_the_number_of_the_write()
    {
        var cluster = Formed(1, 2, 3);
        var leader = cluster.Leader;
        var client = cluster.OpenSession(leader);
        var target = cluster.Nodes.First(r => r != leader);
        target.Endpoint.Stopped = true;
        client.Write("one");
        leader.Member.Host!.Ask(ProposalKind.Transfer, null, new ReplicaId(target.Id), (_, _) => { });
        cluster.Network.Run(400);
        client.Write("two");
        cluster.Network.Until(() => leader.Machine.Written.SequenceEqual(["one", "two"]), 3000);
        target.Endpoint.Stopped = false;
        cluster.Network.Until(() => cluster.Nodes.TrueForAll(r => r.Machine.Written.SequenceEqual(["one", "two"])));
    }

    [Fact]
    public void Followers_keep_their_clients_when_the_leader_is_killed()
    {
        var cluster = Formed(1, 2, 3);
        var leader = cluster.Leader;
        var survivor = cluster.Nodes.First(r => r != leader);
        var client = cluster.OpenSession(survivor);
        client.Write("one");
        leader.Endpoint.Kill();
        client.Write("two");
        cluster.Network.Until(() => client.Unapplied == 0, 2000);
        Assert.Null(client.DisconnectReason);
        Assert.Equal(["one", "two"], survivor.Machine.Written);
    }

    [Fact]
    public void A_partitioned_member_disconnects_its_clients_and_serves_again_when_the_partition_heals()
    {
        var cluster = Formed(1, 2, 3);
        var cut = cluster.Nodes.First(r => r != cluster.Leader);
        var client = cluster.OpenSession(cut);
        foreach (var other in cluster.Nodes)
            if (other != cut)
                cluster.Network.Hold(cut.Endpoint, other.Endpoint);
        cluster.Network.Run(1850);
        Assert.NotNull(client.DisconnectReason);
        foreach (var other in cluster.Nodes)
            if (other != cut)
                cluster.Network.Release(cut.Endpoint, other.Endpoint);
        cluster.Network.Until(() => cut.Member.Sessions.Serving);
    }

    /// <summary>Members that wait for a processor receive each other's messages late. That must not disconnect any client.</summary>
    [Fact]
    public void A_member_that_is_partitioned_for_one_second_pauses_its_clients_without_disconnecting_them()
    {
        var cluster = Formed(1, 2, 3);
        var cut = cluster.Nodes.First(r => r != cluster.Leader);
        var client = cluster.OpenSession(cut);
        foreach (var other in cluster.Nodes)
            if (other != cut)
                cluster.Network.Hold(cut.Endpoint, other.Endpoint);
        cluster.Network.Run(1000);
        Assert.True(cut.Member.Sessions.IsSilent);
        foreach (var other in cluster.Nodes)
            if (other != cut)
                cluster.Network.Release(cut.Endpoint, other.Endpoint);
        cluster.Network.Until(() => !cut.Member.Sessions.IsSilent);
        Assert.Null(client.DisconnectReason);
        client.Write("afterwards");
        cluster.Network.Until(() => client.Unapplied == 0, 2000);
    }
}

/// <summary>Runs the same tests with Multi-Paxos.</summary>
public class MultiPaxosMemberTests : MemberTests
{
    private protected override GroupProtocol Protocol { get; } =
        GroupProtocol.MultiPaxos(new Protocols.MultiPaxos.MultiPaxosOptions { MaxEntryBytes = MemberNode.EntryBytes });
}

/// <summary>Runs the same tests with ZAB, which can also change several voters at once.</summary>
public class ZabMemberTests : MemberTests
{
    private protected override GroupProtocol Protocol { get; } =
        GroupProtocol.Zab(new Protocols.Zab.ZabOptions { MaxEntryBytes = MemberNode.EntryBytes });

    [Fact]
    public void Any_set_of_voters_can_replace_any_other_in_one_step()
    {
        var cluster = Formed(1, 2, 3);
        cluster.OpenSession(cluster.Leader).Write("before");
        foreach (byte id in (byte[])[4, 5])
        {
            Assert.Null(cluster.Change(MembershipChange.Add, id));
            cluster.Start(id, joins: true);
        }
        Assert.Equal("member 6 is not in the configuration", cluster.SetVoters(3, 6));
        string? wrong = "";
        for (int tries = 0; tries < 100 && wrong is not null; tries++)
        {
            cluster.Network.Run(50); // until both have caught up
            wrong = cluster.SetVoters(3, 4, 5);
        }
        Assert.Null(wrong);
        foreach (var left in cluster.Nodes.Where(r => r.Id < 3))
            left.Endpoint.Kill();
        cluster.Network.Until(() => cluster.HasLeader);
        Assert.Equal([3, 4, 5], cluster.Leader.Member.Sessions.Configuration.Members.Where(m => m.Voter).Select(m => (int)m.Id.Value));
        cluster.OpenSession(cluster.Nodes.First(r => r.Id == 5)).Write("after");
        cluster.Network.Until(() => cluster.Nodes.Where(r => r.Id >= 3).All(r => r.Machine.Written.SequenceEqual(["before", "after"])));
    }
}
