using Quorate.Runtime.Membership;
using Quorate.Typed.Tests.Fuzz;

namespace Quorate.Typed.Tests;

/// <summary>Tests what simulated members report for the metrics.</summary>
public class MemberMetricsTests
{
    private static readonly MeasuredLoad s_load = new(1, 2, 3, "");

    [Theory, InlineData("raft"), InlineData("multi-paxos"), InlineData("zab"), InlineData("totem")]
    public void Commits_are_timed(string protocol)
    {
        var (cluster, watch) = (new FuzzCluster(3, protocol), new CommitCounter());
        TurnParts.WatchedBy(watch);
        try
        {
            cluster.ConnectTyped();
            cluster.Network.Until(() => watch.Commits > 0);
        }
        finally
        {
            TurnParts.WatchedBy(null);
        }
    }

    [Fact]
    public void A_peer_lags_once_its_position_is_older_than_two_reports()
    {
        var cluster = new FuzzCluster(3);
        cluster.AwaitGroups();
        var (member, peer) = (cluster.Members[0].Member, cluster.Members[1].Member);
        peer.Measured(s_load);
        long reported = peer.Sessions.AppliedIndex;
        cluster.ConnectTyped();
        cluster.Network.Run(100);
        member.Measured(s_load);
        member.Measured(s_load);
        Assert.Equal(0, member.Loads.LagOf(peer.Options.Self, 0));
        member.Measured(s_load);
        Assert.True(member.Sessions.AppliedIndex > reported);
        Assert.Equal(member.Sessions.AppliedIndex - reported, member.Loads.LagOf(peer.Options.Self, 0));
        peer.Measured(s_load);
        cluster.Network.Until(() => member.Loads.LagOf(peer.Options.Self, 0) == 0);
    }

    [Fact]
    public void The_load_of_an_older_release_is_accepted()
    {
        var (loads, peer, body) = (new FuzzCluster(3).Members[0].Member.Loads, new ReplicaId(2), new ByteWriter());
        body.Int32(5);
        for (int number = 1; number <= 5; number++)
            body.Int64(number);
        body.Text("");
        Assert.True(loads.OnFrame(new Sender(peer), body.Written, 0));
        Assert.Equal(s_load, loads.Of(peer)?.Measured);
        Assert.Null(loads.SizeOf(1));
    }

    private sealed class CommitCounter : ITurnWatch
    {
        public int Commits { get; private set; }

        public TurnPart Enter(TurnPart part) => part;

        public void Complete(TimedOperation operation, long sinceMicros) => Commits += operation == TimedOperation.Commit ? 1 : 0;
    }
}
