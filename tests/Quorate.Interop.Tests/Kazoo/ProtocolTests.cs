namespace Quorate.Interop.Tests.Kazoo;

/// <summary>The other protocols behind the same port: an unchanged client sees no difference. Three members of their own, and one of them is away in the middle.</summary>
public sealed class ProtocolTests
{
    /// <summary>The others with ./test --full; OutagesTests use each of them in every run.</summary>
    public static TheoryData<string> Protocols => Amounts.Full ? ["multi-paxos", "zab", "totem"] : ["zab"];

    [NeedsTheory(Needs.Kazoo)]
    [MemberData(nameof(Protocols))]
    public void Kazoos_recipes_work_over(string protocol)
    {
        Prerequisites.Require(Needs.Kazoo);
        using var three = ProcessCluster.Start(3, new ClusterOptions { Protocol = protocol });
        Monitor.SeesAHealthyEnsemble(three, voters: 3);
        Run("basics", "locks", "watchers", "transactions");
        var killed = three.Leader().Process;
        killed.Signal(ChildProcess.SigKill);
        Assert.True(killed.WaitForExit(10)); // or the scripts would be told of its port
        Run("election", "queues", "counters", "reconnect");
        Monitor.SeesAHealthyEnsemble(three, voters: 3);

        void Run(params string[] scripts)
        {
            foreach (string name in scripts)
            {
                string script = Path.Combine(AppContext.BaseDirectory, "Kazoo", "scripts", name + ".py"),
                    servers = string.Join(',', three.Members.Where(m => m.IsRunning).Select(m => m.Address));
                var (code, output, error) = ChildProcess.Run([Prerequisites.Python, "-B", script, servers], 90);
                Assert.True(
                    code == 0 && output.TrimEnd().EndsWith("OK", StringComparison.Ordinal),
                    $"{name} over {protocol}: exit code {code}\n{output}\n{error}\n{three.Output()}"
                );
            }
        }
    }
}
