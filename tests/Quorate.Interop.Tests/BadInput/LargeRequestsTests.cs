using Quorate.TestKit.Jute;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>Checks requests at the largest values of jute.maxbuffer. Each request becomes one log entry.</summary>
public sealed class LargeRequestsTests(ITestOutputHelper output)
{
    private const int Largest = 4_186_112,
        EightMebibytes = 8_388_608;

    /// <summary>The largest requests must fit into segments of the default size.</summary>
    private const string DefaultSegments = "segmentBytes=67108864";
    private const string Raised = "the cluster now uses jute.maxbuffer above 4186112";
    private static readonly byte[] s_large = System.Security.Cryptography.RandomNumberGenerator.GetBytes(
        EightMebibytes - 8 - Op.CreateBody("/n0", [], Acl.Open, 0).Length
    );

    [Fact]
    public void The_largest_request_survives_a_kill_in_the_log_and_in_a_snapshot()
    {
        var setting = new ClusterOptions { Settings = ["jute.maxbuffer=" + Largest, DefaultSegments, "snapshotDueBytes=65536"] };
        using var ensemble = ProcessCluster.Start(1, setting);
        var member = ensemble[0];
        var data = new byte[Largest - 8 - Op.CreateBody("/n0", [], Acl.Open, 0).Length];
        new Random(5).NextBytes(data);
        using (var s = new RawSession(member.Port))
        {
            for (var i = 0; i < 5; i++)
                _ = s.CallOrThrow(Op.Create, Op.CreateBody("/n" + i, data, Acl.Open, 0));
            // One byte more, and the log says what to do. The member disconnects on reading the length, so sending the rest could fail.
            s.Connection.Send(RawConnection.Request(99, Op.Create, Op.CreateBody("/m0", [.. data, 1], Acl.Open, 0)).AsSpan(0, 64));
            Assert.Empty(s.Connection.ReadToEnd());
        }
        member.Process.WaitForOutput("larger than jute.maxbuffer allows: 4,186,113 bytes; the limit is 4,186,112. Raise jute.maxbuffer");
        member.Kill();
        member.Start();
        member.WaitUntilServing();
        using var again = new RawSession(member.Port);
        for (var i = 0; i < 5; i++)
            Assert.Equal(data, new JuteReader(again.CallOrThrow(Op.GetData, Op.PathWatch("/n" + i, false)).Body).Buffer());
        again.Close();
    }

    /// <summary>Gets the clusters. Five members are a special case, because their full windows do not fit into half a segment.</summary>
    public static TheoryData<string, int> Clusters =>
        Amounts.Full
            ? new()
            {
                { "raft", 5 },
                { "zab", 3 },
                { "multi-paxos", 3 },
            }
            : new() { { "raft", 5 } };

    [Theory, MemberData(nameof(Clusters))]
    public void A_new_cluster_replicates_requests_of_8_MiB(string protocol, int members)
    {
        using var ensemble = ProcessCluster.Start(
            members,
            new ClusterOptions
            {
                Protocol = protocol,
                Arguments = Limit(EightMebibytes),
                Log = output.WriteLine,
            }
        );
        var late = ensemble.Follower();
        late.Kill();
        using (var s = new RawSession(ensemble.Follower().Port, 40_000))
        {
            // These writes share the disk with the spare segments of all new members, and with other tests.
            for (var i = 0; i < 3; i++)
                _ = s.CallOrThrow(Op.Create, Op.CreateBody("/n" + i, s_large, Acl.Open, 0), Wait.Seconds);
            s.Connection.Send(RawConnection.Request(99, Op.Create, Op.CreateBody("/m0", [.. s_large, 1], Acl.Open, 0)).AsSpan(0, 64));
            Assert.Empty(s.Connection.ReadToEnd());
        }
        late.Start();
        AssertHasLargeNode(late, "/n2");
    }

    [Fact]
    public void A_cluster_keeps_a_raised_limit_until_it_is_restored()
    {
        using var ensemble = ProcessCluster.Start(
            1,
            new ClusterOptions { ElectionTimeoutMs = null, Settings = ["maxSessionTimeout=4000"] }
        );
        var member = ensemble[0];
        member.Arguments = Limit(EightMebibytes);
        member.Restart();
        member.Process.WaitForOutput(Raised);
        using (var s = new RawSession(member.Port))
            _ = s.CallOrThrow(Op.Create, Op.CreateBody("/n0", s_large, Acl.Open, 0));
        BackUp(member, "large.qbk");
        Run(member, "recover", "--data", member.Data, "--yes");
        Refusals.Refused(["has run with jute.maxbuffer above 4186112"], Refusals.Serve(member.Data, Limit(Largest)));
        Restore(member, "large.qbk");
        AssertHasLargeNode(member, "/n0");
        member.Kill();
        member.Arguments = Limit(Largest);
        Restore(member, "large.qbk");
        AssertHasLargeNode(member, "/n0");
    }

    [Theory, InlineData("raft"), InlineData("zab"), InlineData("multi-paxos"), Trait("Tier", "Full")]
    public void Large_writes_wait_for_the_last_member_of_a_rolling_restart(string protocol)
    {
        using var ensemble = ProcessCluster.Start(3, new ClusterOptions { Protocol = protocol });
        RaiseByRollingRestart(ensemble);
    }

    /// <summary>Raises the limit and the segment size of three members, and upgrades them if they run an earlier release.</summary>
    internal static void RaiseByRollingRestart(ProcessCluster ensemble)
    {
        const int marshallingError = -5;
        Restart(0, EightMebibytes);
        Restart(0, Largest); // the value can be lowered until all members have it
        Restart(0, EightMebibytes);
        Restart(1, EightMebibytes);
        Assert.Equal(marshallingError, Create(1, "/n0"));
        ensemble[1].Process.WaitForOutput("writes above 4186112 bytes fail until all members");
        ensemble[2].Kill();
        Restart(0, EightMebibytes);
        Assert.Equal(marshallingError, Create(0, "/n0"));

        Restart(2, EightMebibytes);
        foreach (var member in ensemble.Members)
            member.Process.WaitForOutput(Raised);
        ensemble[2].Kill();
        Restart(1, EightMebibytes);
        Restart(0, EightMebibytes);
        for (int i = 0; i < 10; i++)
            Assert.Equal(0, Create(0, "/n" + i));
        ensemble[2].Start();
        AssertHasLargeNode(ensemble[2], "/n9");

        void Restart(int index, int limit)
        {
            (ensemble[index].Program, ensemble[index].Arguments) = (TestedCommand.Path, Limit(limit));
            ensemble[index].Restart();
        }

        int Create(int index, string path)
        {
            using var session = new RawSession(ensemble[index].Port, 40_000);
            return session.Call(Op.Create, Op.CreateBody(path, s_large, Acl.Open, 0), Wait.Seconds).Err;
        }
    }

    [Fact, Trait("Tier", "Full")]
    public void A_member_that_has_missed_the_raise_stops_until_it_is_raised()
    {
        using var ensemble = ProcessCluster.Start(2);
        var (first, absent) = (ensemble.Leader(), ensemble.Follower());
        Run(first, "members", "remove", $"{absent.Id}", "--http", first.HttpAddress);
        absent.Kill();
        first.Arguments = Limit(EightMebibytes);
        first.Restart();
        first.Process.WaitForOutput(Raised);
        using (var s = new RawSession(first.Port))
            _ = s.CallOrThrow(Op.Create, Op.CreateBody("/n0", s_large, Acl.Open, 0));
        Run(first, "members", "add", $"{absent.Id}", $"127.0.0.1:{absent.PeerPort}", "--http", first.HttpAddress);

        absent.Start();

        Assert.NotEqual(0, absent.Process.WaitForExitCode());
        Assert.Contains("has run with jute.maxbuffer above 4186112", absent.Output(), StringComparison.Ordinal);
        absent.Arguments = first.Arguments;
        absent.Start();
        AssertHasLargeNode(absent, "/n0");
    }

    [Fact]
    public void A_member_with_the_usual_limit_does_not_join_a_cluster_with_the_large_one()
    {
        using var ensemble = ProcessCluster.Start(3, new ClusterOptions { Arguments = Limit(EightMebibytes) });
        var member = ensemble.Follower();
        member.Kill();
        Directory.Delete(member.Data, recursive: true);
        member.Arguments = Limit(Largest);
        member.Start();
        member.Process.WaitForOutput("has run with jute.maxbuffer above 4186112");
        Assert.Equal("", member.Role());
    }

    private static string[] Limit(int bytes) => ["--set", "jute.maxbuffer=" + bytes, "--set", DefaultSegments];

    private static void AssertHasLargeNode(ClusterMember member, string path)
    {
        member.WaitUntilServing();
        using var s = new RawSession(member.Port);
        Assert.True(s_large.AsSpan().SequenceEqual(new JuteReader(s.CallOrThrow(Op.GetData, Op.PathWatch(path, false)).Body).Buffer()));
    }

    private static void BackUp(ClusterMember member, string file)
    {
        Run(member, "backup", file, "--servers", member.Address);
        member.Kill();
    }

    private static void Restore(ClusterMember member, string file)
    {
        Directory.Delete(member.Data, recursive: true);
        Run(member, "restore", file, "--data", member.Data);
        member.Start();
        member.WaitUntilServing();
    }

    private static void Run(ClusterMember member, params string[] arguments)
    {
        ChildProcess.Run([TestedCommand.Path, .. arguments], options: new() { WorkingDirectory = member.Directory }).AssertSuccess();
    }
}
