using Quorate.Runtime.Sessions;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Checks what idle partitions cost the rest of a member (partitions.md §2).</summary>
public sealed class IdlePartitionTests
{
    [Fact, Trait("Tier", "Slow")]
    public void The_turns_of_a_busy_partition_do_not_visit_the_idle_ones()
    {
        var cluster = new GroupCluster(3);
        cluster.Form(16);
        foreach (var client in cluster.Clients)
            client.Concurrency = 0;
        cluster.Run(4_000_000);
        var (busy, groups) = (cluster.Clients[0], cluster.LeaderOf(cluster.Clients[0].Partition).Member.Groups!.Open);
        long idle = VisitsInOnePeriod(),
            written = busy.Written;
        (busy.Concurrency, busy.PauseMicros) = (1, 0);
        long added = VisitsInOnePeriod() - idle;
        Assert.InRange(added / (busy.Written - written), 1, 15);

        long VisitsInOnePeriod()
        {
            long before = groups.Visits;
            cluster.Run((long)Amounts.Of(200_000, 1_000_000));
            return groups.Visits - before;
        }
    }

    [Theory]
    [InlineData(SessionTable.FewReaders, 30)]
    [InlineData(SessionTable.FewReaders + 1, 60)] // simulated members tick 30 times per second
    public void A_few_sessions_that_have_not_written_do_not_raise_the_heartbeat_rate(int readers, int proofsInTwoSeconds)
    {
        var cluster = new GroupCluster(3);
        cluster.Form(1);
        int partition = cluster.Clients[0].Partition;
        cluster.Clients[0].Concurrency = 0;
        cluster.Run(4_000_000);
        cluster.Clients[0].Close();
        var follower = cluster.Members.First(m => m != cluster.LeaderOf(partition));
        var replica = follower.Member.Groups!.All[0];
        cluster.Until(() => replica.Sessions.SessionCount == 0, "the writer's session is closed");
        for (int i = 0; i < readers; i++)
            _ = new PartitionWriter(
                cluster.Fabric,
                [follower.ClientAddress],
                new SimClock(i, 0, 1_700_000_000_000),
                partition,
                $"reader{i}"
            );
        cluster.Until(() => replica.Sessions.SessionCount == readers, "all readers have a session");
        int proofs = Enumerable
            .Range(0, 400)
            .Select(_ =>
            {
                cluster.Run(5_000);
                Assert.True(replica.Sessions is { Serving: true, IsSilent: false });
                return replica.Status.MayServeUntilMicros;
            })
            .Distinct()
            .Count();
        Assert.InRange(proofs, proofsInTwoSeconds - 3, proofsInTwoSeconds + 3);
    }
}
