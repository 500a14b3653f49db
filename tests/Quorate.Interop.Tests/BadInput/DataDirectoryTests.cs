using System.Text;
using System.Text.RegularExpressions;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>Checks how a member handles a data directory that it cannot use, or whose files are corrupted.</summary>
public sealed class DataDirectoryTests
{
    private const string SmallSegments = "segmentBytes=20971520";
    private static readonly ClusterOptions Small = new() { Settings = [SmallSegments] };

    /// <summary>Starts a single member, writes to it, and kills it, so that its directory is in the state after a crash.</summary>
    private static ClusterMember WriteAndKill(Action<RawSession> write, int idleMs = 400, ClusterOptions? setting = null)
    {
        var e = ProcessCluster.Start(1, setting ?? Small);
        try
        {
            using (var s = new RawSession(e[0].Port, 30000))
                write(s);
            Thread.Sleep(idleMs);
            e[0].Kill();
            return e[0];
        }
        catch
        {
            e.Dispose();
            throw;
        }
    }

    private static string[] ServeArguments(ClusterMember m, string? data = null, string id = "1") =>
        [
            "serve",
            "--id",
            id,
            "--data",
            data ?? m.Data,
            "--zookeeper",
            "127.0.0.1:" + Ports.Free(),
            "--http",
            "none",
            "--set",
            SmallSegments,
        ];

    internal static void Write(RawSession s, string path, string data) =>
        _ = s.CallOrThrow(Op.Create, Op.CreateBody(path, Encoding.ASCII.GetBytes(data), Acl.Open, 0));

    /// <summary>Finds all occurrences of a string in the files below a directory.</summary>
    internal static List<(string File, long Offset)> Find(string directory, string text)
    {
        var needle = Encoding.ASCII.GetBytes(text);
        var found = new List<(string, long)>();
        foreach (var f in Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal))
        {
            var bytes = File.ReadAllBytes(f);
            for (var at = 0; (at = bytes.AsSpan(at).IndexOf(needle) is var i and >= 0 ? at + i : -1) >= 0; at++)
                found.Add((f, at));
        }
        return found;
    }

    internal static void FlipBit(string file, long offset)
    {
        using var f = new FileStream(file, FileMode.Open, FileAccess.ReadWrite);
        f.Position = offset;
        var b = f.ReadByte();
        f.Position = offset;
        f.WriteByte((byte)(b ^ 4));
    }

    [Fact]
    public void A_directory_that_cannot_be_written_is_refused()
    {
        var file = Path.Combine(Scratch.NewDirectory(), "file");
        File.WriteAllText(file, "x");
        Refusals.Refused([file], Refusals.Serve(file));
        Refusals.Refused([file], Refusals.Serve(Path.Combine(file, "below")));
        Refusals.Refused(["/proc/nope"], Refusals.Serve("/proc/nope"));
        Assert.Equal("x", File.ReadAllText(file));
    }

    [NeedsFact(Needs.Root)]
    public void A_read_only_file_system_is_refused()
    {
        using var disk = TinyDisk.Mount(16);
        disk.MakeReadOnly();
        Refusals.Refused([disk.Path], Refusals.Serve(Path.Combine(disk.Path, "data")));
    }

    [Fact]
    public void The_directory_of_another_member_is_refused()
    {
        using var m = WriteAndKill(s => Write(s, "/a", "x"));
        Refusals.Refused([m.Data], ServeArguments(m, null, "2"));
        // The refusal changed nothing, so the directory's owner still starts.
        m.Start();
        m.WaitUntilServing();
        using var s = new RawSession(m.Port);
        _ = s.CallOrThrow(Op.Exists, Op.PathWatch("/a", false));
    }

    [Fact]
    public void The_directory_of_a_running_member_is_refused()
    {
        using var e = ProcessCluster.Start(1, Small);
        Refusals.Refused([e[0].Data], ServeArguments(e[0]));
        using var s = new RawSession(e[0].Port);
        _ = s.CallOrThrow(Op.Exists, Op.PathWatch("/", false));
    }

    [Fact]
    public void A_missing_or_damaged_identity_is_refused_unless_one_slot_is_intact()
    {
        using var m = WriteAndKill(s => Write(s, "/a", "x"));
        var identity = Directory.EnumerateFiles(m.Data, "*identity*", SearchOption.AllDirectories).Single();
        var good = File.ReadAllBytes(identity);
        File.Delete(identity);
        Refusals.Refused(["identity"], ServeArguments(m));
        var bad = (byte[])good.Clone();
        for (var at = 16; at < bad.Length; at += 4096)
            bad[at] ^= 1;
        File.WriteAllBytes(identity, bad);
        Refusals.Refused([identity], ServeArguments(m));
        // One intact slot of the two is enough, and the other is repaired.
        bad = (byte[])good.Clone();
        bad[16] ^= 1;
        File.WriteAllBytes(identity, bad);
        m.Start();
        m.WaitUntilServing();
        using var s = new RawSession(m.Port);
        _ = s.CallOrThrow(Op.Exists, Op.PathWatch("/a", false));
    }

    [Fact]
    public void A_torn_tail_is_truncated_and_all_earlier_writes_remain()
    {
        for (var round = 0; round < (Amounts.Full ? 3 : 1); round++)
        {
            using var m = WriteAndKill(
                s =>
                {
                    for (var i = 0; i < 50; i++)
                        Write(s, "/n" + i, "whole-" + i);
                    Thread.Sleep(300);
                    Write(s, "/last", "torn-torn-torn-" + new string('t', 9000));
                },
                0
            );
            var at = Find(m.Data, "torn-torn-torn-").MaxBy(f => f.Offset);
            using (var f = new FileStream(at.File, FileMode.Open, FileAccess.ReadWrite))
            {
                // Simulate a disk that stored only the first part of the batch.
                f.Position = at.Offset + (round * 3000);
                var n = (int)Math.Min(256 << 10, f.Length - f.Position);
                f.Write(new byte[n]);
            }
            m.Start();
            m.WaitUntilServing();
            using (var s = new RawSession(m.Port))
                for (var i = 0; i < 50; i++)
                    _ = s.CallOrThrow(Op.Exists, Op.PathWatch("/n" + i, false));
            // A second start finds the same data.
            m.Kill();
            m.Start();
            m.WaitUntilServing();
            using (var s = new RawSession(m.Port))
            {
                for (var i = 0; i < 50; i++)
                    _ = s.CallOrThrow(Op.Exists, Op.PathWatch("/n" + i, false));
                Write(s, "/after", "x");
            }
        }
    }

    [Fact]
    public void A_single_member_reports_a_flipped_bit_in_its_log_and_exits()
    {
        using var m = WriteAndKill(s =>
        {
            for (var i = 0; i < 200; i++)
                Write(s, "/n" + i, "needle-" + i.ToString("000") + "-" + new string('n', 300));
        });
        var at = Find(m.Data, "needle-100-").Single();
        FlipBit(at.File, at.Offset + 3);
        AssertRefusesDamage(m, at);
        // With the bit restored, the log is intact, because the refusal changed nothing.
        FlipBit(at.File, at.Offset + 3);
        m.Start();
        m.WaitUntilServing();
        using var s = new RawSession(m.Port);
        for (var i = 0; i < 200; i++)
            _ = s.CallOrThrow(Op.Exists, Op.PathWatch("/n" + i, false));
    }

    [Fact]
    public void A_single_member_reports_a_flipped_bit_in_its_snapshot_and_exits()
    {
        var small = new ClusterOptions { Settings = ["segmentBytes=20971520", "snapshotDueBytes=16777216"] };
        using var m = WriteAndKill(
            s =>
            {
                Write(s, "/needle", "needle-in-the-snapshot");
                Write(s, "/fat", "");
                for (var i = 0; i < 120; i++)
                    _ = s.CallOrThrow(Op.SetData, Op.SetDataBody("/fat", new byte[900_000], -1));
                Thread.Sleep(2000);
            },
            400,
            small
        );
        var found = Find(m.Data, "needle-in-the-snapshot");
        var at = found
            .Where(f => Path.GetFileName(f.File).EndsWith(".snapshot", StringComparison.Ordinal))
            .Select(f => ((string File, long Offset)?)f)
            .LastOrDefault()
            ?? throw new InvalidOperationException(
                "no snapshot holds the node after 108 MB of log: "
                    + string.Join(' ', Directory.EnumerateFiles(m.Data, "*", SearchOption.AllDirectories))
            );
        // Corrupt every remaining snapshot, so that the member has none to fall back on. The log begins after them.
        foreach (var f in found.Where(f => Path.GetFileName(f.File).EndsWith(".snapshot", StringComparison.Ordinal)))
            FlipBit(f.File, f.Offset + 3);
        AssertRefusesDamage(m, at);
    }

    [Fact]
    public void A_flipped_bit_at_one_member_of_three_is_reported_and_repaired_from_the_others()
    {
        using var e = ProcessCluster.Start(3);
        using (var s = new RawSession(e.Leader().Port, 30000))
            for (var i = 0; i < 200; i++)
                Write(s, "/n" + i, "needle-" + i.ToString("000") + "-" + new string('n', 300));
        var m = e.Follower();
        m.WaitUntilApplied(e.Leader().AppliedZxid());
        Thread.Sleep(400); // the journal writes an empty batch after the last one (storage.md §1.6)

        m.Kill();
        var at = Find(m.Data, "needle-100-").First();
        FlipBit(at.File, at.Offset + 3);
        m.Start();
        m.WaitUntilServing();
        Assert.Contains(Path.GetFileName(at.File), m.Process.Error + m.Process.Output, StringComparison.Ordinal);
        using var after = new RawSession(m.Port);
        _ = after.CallOrThrow(Op.Sync, Op.JustPath("/"));
        for (var i = 0; i < 200; i++)
        {
            var data = new JuteReader(after.CallOrThrow(Op.GetData, Op.PathWatch("/n" + i, false)).Body).Buffer()!;
            Assert.Equal("needle-" + i.ToString("000") + "-" + new string('n', 300), Encoding.ASCII.GetString(data));
        }
    }

    /// <summary>Asserts that the member exits without serving, and reports the file and an offset.</summary>
    private static void AssertRefusesDamage(ClusterMember m, (string File, long Offset) at)
    {
        m.Start();
        Wait.Until(
            () =>
            {
                Assert.True(m.Role().Length == 0, "The member serves with damaged data.\n" + m.Output());
                return !m.IsRunning;
            },
            "the member exits",
            details: m.Output
        );
        Assert.NotEqual(0, m.Process.ExitCode);
        var error = m.Process.Error;
        Assert.Contains(Path.GetFileName(at.File), error, StringComparison.Ordinal);
        Assert.Matches(new Regex(@"offset\D{0,12}\d+|at byte \d+", RegexOptions.IgnoreCase), error);
        Assert.DoesNotContain("   at ", error);
    }
}
