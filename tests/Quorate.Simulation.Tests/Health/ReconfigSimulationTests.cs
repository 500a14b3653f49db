using Quorate.Runtime.Membership;
using Quorate.Simulation.Served;

namespace Quorate.Simulation.Tests.Health;

/// <summary>Replaces servers by one reconfig request, which is repeated until it is done, while members crash and links fail.</summary>
[Trait("Tier", "Slow")]
public class ReconfigSimulationTests
{
    [Theory, InlineData("raft"), InlineData("zab"), FullData("multi-paxos"), FullData("totem")]
    public void Servers_are_replaced_under_faults(string protocol)
    {
        for (int seed = 1; seed <= (int)Amounts.Of(3, 18); seed++)
        {
            var random = new Prng((ulong)seed);
            var cluster = Formed(protocol, (ulong)seed);
            int replaced = 1 + seed % (protocol == "totem" ? 2 : 3); // the simulated segments limit a ring to five members
            int[] wanted = [.. Enumerable.Range(1 + replaced, 3)];
            cluster.Start([.. Enumerable.Range(4, replaced)]);
            for (int round = 0; round < 8; round++)
            {
                Send(cluster, wanted);
                cluster.Run(random.Below(round % 2 == 0 ? 3_000 : 400_000));
                int victim = 1 + (int)random.Below(3 + replaced);
                cluster.Kill(victim);
                cluster.Separate(cluster[1 + (int)random.Below(2)], cluster[3 + (int)random.Below(2)]);
                cluster.Run(random.Below(500_000));
                cluster.Fabric.Heal();
                cluster.Start(victim);
                cluster.Run(random.Below(1_500_000));
            }
            Complete(cluster, wanted);
        }
    }

    /// <summary>If member 2 is down, removing member 3 at once would leave no quorum.</summary>
    [Theory, InlineData("raft", 2), InlineData("raft", 3), FullData("zab", 2), FullData("multi-paxos", 2), FullData("totem", 2)]
    public void A_server_is_replaced_while_one_is_down(string protocol, int down)
    {
        var cluster = Formed(protocol);
        cluster.Kill(down);
        cluster.Start(4);
        cluster.Run(3_000_000);
        Complete(cluster, 1, 2, 4);
    }

    [Theory, InlineData("raft", false), InlineData("raft", true), FullData("primary-backup", false)]
    public void The_replicas_of_a_leaving_server_move_to_the_new_one(string protocol, bool isDead)
    {
        var cluster = Formed("raft");
        int partition = cluster.CreateGroup(protocol, replicas: 3);
        cluster.Write(partition, at: 1);
        if (isDead)
            cluster.Kill(3);
        cluster.Start(4);
        Complete(cluster, 1, 2, 4);
        Assert.NotNull(cluster[4].Member.FindPartition(partition));
        cluster.Write(partition, at: 4);
    }

    private static OperatedCluster Formed(string protocol, ulong seed = 1)
    {
        var cluster = new OperatedCluster(6, protocol, seed);
        for (int id = 1; id <= 6; id++)
            cluster.List(id, id <= 3 ? [1, 2, 3] : [.. Enumerable.Range(1, id)]);
        cluster.StartReady(1, 2, 3);
        cluster.Write(at: 1);
        return cluster;
    }

    private static void Send(OperatedCluster cluster, int[] wanted)
    {
        string lines = string.Join(',', wanted.Select(id => $"server.{id}={cluster[id].PeerAddress}:0"));
        var origin = cluster.Members.FirstOrDefault(static m => m.Alive && m.Member.Serving);
        origin?.Member.Reconfigurer.Send(new ReconfigRequest("", "", lines, -1, 0), result => cluster.LogLines.Add($"{result}"));
        origin?.WakeAfter(1);
    }

    private static void Complete(OperatedCluster cluster, params int[] wanted)
    {
        bool IsDone(SimMember m) =>
            m.Member.Serving && m.Member.Sessions.Configuration.Members.Select(static c => c.Voter ? c.Id.Value : 0).SequenceEqual(wanted);
        cluster.Until(
            () =>
            {
                Send(cluster, wanted);
                cluster.Run(700_000);
                return wanted.All(id => !cluster[id].Alive || IsDone(cluster[id]));
            },
            "the wanted servers are the voters",
            timeoutMicros: 120_000_000
        );
        foreach (var left in cluster.Members.Where(m => m.Alive && !wanted.Contains(m.Number)))
            left.Kill();
        cluster.Write(at: wanted[^1]);
    }
}
