namespace Quorate.Interop.Tests.Kazoo;

/// <summary>Checks that an unmodified client works with the other replication protocols, before and after the leader is killed.</summary>
public sealed class ProtocolTests
{
    /// <summary>Gets the protocols. Only ./test --full uses all of them; OutagesTests uses each in every run.</summary>
    public static TheoryData<string> Protocols => Amounts.Full ? ["multi-paxos", "zab", "totem"] : ["zab"];

    [NeedsTheory(Needs.Kazoo)]
    [MemberData(nameof(Protocols))]
    public void Kazoos_recipes_work_over(string protocol)
    {
        using var three = ProcessCluster.Start(3, new ClusterOptions { Protocol = protocol });
        Monitor.AssertHealthy(three, voters: 3);
        Run("basics", "locks", "watchers", "transactions");
        three.Leader().Kill();
        three.WaitUntilAllServe();

        Run("election", "queues", "counters", "reconnect");
        Monitor.AssertHealthy(three, voters: 3);

        void Run(params string[] scripts)
        {
            // KazooTests runs every script on Raft, so only ./test --full repeats all of them.
            foreach (string name in Amounts.Full ? scripts : scripts[^1..])
                KazooScript.Run(name, three);
        }
    }
}
