using System.Globalization;
using System.Text.Json;
using Quorate.TestKit.Jute;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.Kills;

/// <summary>What happens to every ensemble some day, under load, for each protocol: the power goes, a new version is rolled out, a disk is lost. Nothing that was acknowledged is lost, and no client loses its session.</summary>
public sealed class OutagesTests(ITestOutputHelper output)
{
    private readonly History _history = new();

    public static TheoryData<string, int> Protocols =>
        new()
        {
            { "raft", 3 },
            { "multi-paxos", 3 },
            { "zab", 3 },
            { "totem", 3 },
            { "pbft", 4 },
        };

    [Theory]
    [MemberData(nameof(Protocols))]
    public void Power_cut_rolling_restart_and_lost_disk(string protocol, int members)
    {
        using var all = ProcessCluster.Start(members, new ClusterOptions { Protocol = protocol, ElectionTimeoutMs = null });
        try
        {
            Play(all);
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"{protocol}: {e.Message}\n{all.Output()}", e);
        }
    }

    private void Play(ProcessCluster all)
    {
        using (var s = new RawSession(all[0].Port, 30000))
        {
            foreach (var path in new[] { "/register-0", "/register-1", "/log" })
                _ = s.Must(Op.Create, Op.CreateBody(path, [], Acl.Open, 0));
            s.Close();
        }
        Worker[] workers =
        [
            new Registrar(0, all, _history),
            new Registrar(1, all, _history),
            new Logger(2, all, _history),
            new Logger(3, all, _history),
            new Locker(4, all, _history),
        ];
        foreach (var w in workers)
            w.Start();
        try
        {
            Step("the power goes", all, () =>
            {
                foreach (var m in all.Members)
                    m.Process.Signal(ChildProcess.SigKill);
                foreach (var m in all.Members)
                    m.Kill();
                foreach (var m in all.Members)
                    m.Start();
            });
            Step("one after the other is started anew", all, () =>
            {
                foreach (var m in all.Members)
                {
                    Assert.Equal(0, m.Stop());
                    m.Start();
                    m.WaitUntilServing(30);
                }
            });
            Step("a disk is lost", all, () => Replace(all, all.Members[^1]));
            Step("another one dies", all, () => all[0].Kill());
        }
        finally
        {
            foreach (var w in workers)
                w.Stop();
            foreach (var w in workers)
                w.Join();
        }
        all[0].Start();
        all.WaitUntilAllServe();
        var shown = all.Members.Select(Shown.By).ToList();
        Assert.All(shown, s => Assert.Equal(shown[0].Text, s.Text));
        Assert.Empty(_history.LostIn(shown[0]).Take(10));
        Assert.Empty(_history.Breaches.Take(10));
        Assert.Equal(0, _history.Lost);
    }

    /// <summary>Everything asked of the members, then as much time as it takes until a write is acknowledged that was asked for behind it.</summary>
    private void Step(string what, ProcessCluster all, Action harm)
    {
        for (
            var (began, before) = (_history.Now, _history.Registers.Count);
            _history.Registers.Count < before + 50 && _history.Now - began < 20;

        )
            Thread.Sleep(10);
        var (at, written, resumed) = (_history.Now, _history.Registers.Count, _history.Resumed);
        Assert.True(written >= 50, "too little load to say anything");
        harm();
        var done = _history.Now;
        _history.Mark(done + 0.005);
        while (double.IsInfinity(_history.First) && _history.Now - done < 30)
            Thread.Sleep(5);
        output.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{at, 6:0.0} s  {what, -36} {done - at:0.0} s, next write acknowledged after {(_history.First - done) * 1000:0} ms; {_history.Registers.Count - written} meanwhile, {_history.Resumed - resumed} sessions moved, {_history.Lost} lost"
            )
        );
        Assert.True(_history.First < double.PositiveInfinity, what + ": no service after 30 s");
        foreach (var m in all.Members)
            if (m.IsRunning)
                m.WaitUntilServing(30);
    }

    /// <summary>An empty directory and the same command; where members have keys, a new one, of which more operators approve than members may lie.</summary>
    private static void Replace(ProcessCluster all, ClusterMember member)
    {
        member.Kill();
        Directory.Delete(member.Data, true);
        if (member.KeysFile is not null)
        {
            var others = string.Join(
                ',',
                all.Members.Take(2).Select(m => "127.0.0.1:" + m.HttpPort.ToString(CultureInfo.InvariantCulture))
            );
            _ = Members(["approve", "--http", others, .. member.CreateKey().Split(' ')]);
            member.KeysFile += ".new";
            File.WriteAllText(member.KeysFile, Members(["keys", "--http", others]));
        }
        member.Start();
        member.WaitUntilServing(30);
        var end = DateTime.UtcNow.AddSeconds(30);
        while (!Votes(member))
            Assert.True(DateTime.UtcNow < end, "a member with a new disk has no vote after 30 s");

        string Members(string[] words)
        {
            var (code, said, error) = TestedCommand.Run(["members", .. words]);
            return code == 0 ? said : throw new InvalidOperationException($"members {words[0]}: {said}{error}");
        }
    }

    private static bool Votes(ClusterMember member)
    {
        var (code, said, _) = TestedCommand.Run(
            "status",
            "--json",
            "--http",
            "127.0.0.1:" + member.HttpPort.ToString(CultureInfo.InvariantCulture)
        );
        if (code != 0)
            return false;
        using var status = JsonDocument.Parse(said);
        return status
            .RootElement.GetProperty("members")
            .EnumerateArray()
            .Any(m => m.GetProperty("id").GetInt32() == member.Id && m.GetProperty("voter").GetBoolean());
    }
}
