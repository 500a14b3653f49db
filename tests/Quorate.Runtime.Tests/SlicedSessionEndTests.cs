using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>Tests the end of a session that takes several turns. No other entry is applied meanwhile, and no heartbeat is missed.</summary>
public class SlicedSessionEndTests
{
    private static MemberCluster Formed()
    {
        var cluster = new MemberCluster(3);
        cluster.StartAll(1, 2, 3);
        cluster.RunUntilServing();
        return cluster;
    }

    /// <summary>A session begins to end, and another client writes. Every member applies the write after the end.</summary>
    [Fact]
    public void A_write_waits_until_a_session_has_ended()
    {
        var cluster = Formed();
        var leader = cluster.Leader;
        var (leaving, staying) = (cluster.OpenSession(leader), cluster.OpenSession(leader));
        long session = leaving.Session;
        foreach (var r in cluster.Nodes)
            r.Machine.EndTurns = 20;
        ulong term = leader.Member.Status.Term;
        leaving.Close();
        staying.Write("after");
        bool applying = false;
        cluster.Network.Until(() =>
        {
            foreach (var r in cluster.Nodes)
            {
                applying |= r.Member.Sessions.IsApplying;
                Assert.Equal(r.Machine.Ended.Count > 0, r.Machine.Ended.Contains(session));
                if (r.Machine.Ended.Count == 0)
                    Assert.Empty(r.Machine.Written);
            }
            return cluster.Nodes.TrueForAll(r => r.Machine.Written.Count == 1);
        });
        Assert.True(applying);
        Assert.Equal(term, cluster.Leader.Member.Status.Term);
    }

    /// <summary>A leader dies while it applies the end of a session. The other members end the session exactly once.</summary>
    [Fact]
    public void The_next_leader_ends_a_session_if_the_leader_dies_between_two_slices()
    {
        var cluster = Formed();
        var leader = cluster.Leader;
        var client = cluster.OpenSession(cluster.Nodes.First(r => r != leader));
        long session = client.Session;
        leader.Machine.EndTurns = int.MaxValue;
        client.Close();
        cluster.Network.Until(() => leader.Member.Sessions.IsBusy);
        Assert.Empty(leader.Machine.Ended);
        leader.Endpoint.Kill();
        cluster.Network.Until(() => cluster.Nodes.Where(r => r != leader).All(r => r.Machine.Ended.Count > 0), 30_000);
        Assert.All(cluster.Nodes.Where(r => r != leader), r => Assert.Equal([session], r.Machine.Ended));
    }
}
