using System.Text.Json;
using Quorate.TestKit.Jute;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.Kills;

/// <summary>
/// Puts a cluster under load through a power failure, a rolling restart, a lost disk and a crash. No acknowledged write may be lost, and no
/// client may lose its session.
/// </summary>
internal sealed class OutageSequence(ProcessCluster cluster, ITestOutputHelper output)
{
    private readonly History _history = new();

    public static void Run(string protocol, int members, ITestOutputHelper output)
    {
        using var cluster = ProcessCluster.Start(
            members,
            new ClusterOptions
            {
                Protocol = protocol,
                ElectionTimeoutMs = 500,
                Log = output.WriteLine,
            }
        );
        new OutageSequence(cluster, output).Run();
    }

    private void Run()
    {
        using (var session = new RawSession(cluster[0].Port, 30000))
        {
            foreach (string path in new[] { "/register-0", "/register-1", "/log" })
                session.CallOrThrow(Op.Create, Op.CreateBody(path, [], Acl.Open, 0));
            session.Close();
        }
        LoadClient[] clients =
        [
            new RegisterWriter(0, cluster, _history),
            new RegisterWriter(1, cluster, _history),
            new LogAppender(2, cluster, _history),
            new LogAppender(3, cluster, _history),
            new Locker(4, cluster, _history),
        ];
        LoadClient.RunDuring(clients, InjectOutages);
        cluster.StartAll();
        var trees = cluster.Members.Select(TreeSnapshot.Read).ToList();
        Assert.All(trees, tree => Assert.Equal(trees[0].Text, tree.Text));
        Assert.Empty(_history.LostIn(trees[0]).Take(10));
        Assert.Empty(_history.Violations.Take(10));
        Assert.Equal(0, _history.Lost);
    }

    private void InjectOutages()
    {
        Step("power failure", KillAndRestartAll);

        // Only ./test --full repeats these two steps for every protocol. PBFT has its own procedure for a lost disk.
        if (Amounts.Full || cluster.Options.Protocol == "raft")
            Step("rolling restart", RestartOneByOne);
        if (Amounts.Full || cluster.Options.Protocol is "raft" or "pbft")
            Step("lost disk", () => ReplaceDisk(cluster.Members[^1]));
        Step("crash of another member", cluster[0].Kill);
    }

    /// <summary>Injects an outage while clients write, and waits until a write is acknowledged after it.</summary>
    private void Step(string what, Action outage)
    {
        _history.IsThrottled = false;
        int goal = _history.Registers.Count + (Amounts.Full ? 50 : 20);
        cluster.WaitUntil(() => _history.Registers.Count >= goal, "the clients write");
        double start = _history.Now;
        outage();
        _history.IsThrottled = true;
        double duration = _history.Now - start;
        double recovery = _history.WaitForAcknowledgement(cluster);
        output.WriteLine($"{what}: {duration:0.0} s, next acknowledgement after {recovery * 1000:0} ms, {_history.Lost} sessions lost");
        cluster.WaitUntilAllServe();
    }

    private void KillAndRestartAll()
    {
        foreach (var member in cluster.Members)
            member.Process.Signal(ChildProcess.SigKill);
        foreach (var member in cluster.Members)
            member.Process.WaitForExitCode();
        foreach (var member in cluster.Members)
            member.Start();
    }

    private void RestartOneByOne()
    {
        foreach (var member in cluster.Members)
        {
            Assert.Equal(0, member.Stop());
            member.Start();
            member.WaitUntilServing();
        }
    }

    /// <summary>Restarts a member with an empty directory, and waits until it votes again.</summary>
    private void ReplaceDisk(ClusterMember member)
    {
        member.Kill();
        Directory.Delete(member.Data, recursive: true);
        if (member.KeysFile is not null)
            ApproveNewKey(member);
        member.Start();
        member.WaitUntilServing();
        cluster.WaitUntil(() => IsVoter(member), "the member with the new disk votes", seconds: 30);
    }

    /// <summary>Gives a PBFT member a new key. All others approve it, although two are enough.</summary>
    private void ApproveNewKey(ClusterMember member)
    {
        string others = string.Join(',', cluster.Members.Where(other => other != member).Select(static other => other.HttpAddress));
        string[] approve = ["members", "approve", "--http", others, .. member.CreateKey().Split(' ')];
        TestedCommand.Run(approve).AssertSuccess();
        TestedCommand.Run(approve).AssertSuccess(); // every member now finds the change approved
        member.KeysFile += ".new";
        File.WriteAllText(member.KeysFile, TestedCommand.Run("members", "keys", "--http", others).AssertSuccess());
    }

    private static bool IsVoter(ClusterMember member)
    {
        var status = TestedCommand.Run("status", "--json", "--http", member.HttpAddress);
        return status.Code == 0
            && JsonElement
                .Parse(status.Output)
                .GetProperty("members")
                .EnumerateArray()
                .Any(listed => listed.GetProperty("id").GetInt32() == member.Id && listed.GetProperty("voter").GetBoolean());
    }
}
