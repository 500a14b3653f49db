using System.Globalization;
using System.Text;
using Quorate.Interop.Tests.BadInput;
using Quorate.TestKit.Jute;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.Kills;

/// <summary>What an operator does after the worst, with real processes and disks: an older copy of one member is put back, two of three
/// machines are gone for good, the leader's disk is full.</summary>
public sealed class SurvivorTests(ITestOutputHelper output)
{
    // A short longest session time-out (20 ticks), so that the new cluster lets clients in soon.
    private static readonly ClusterOptions s_setting = new() { TickTime = 100, ElectionTimeoutMs = null };

    [Fact]
    public void An_older_copy_is_not_believed_and_one_survivor_is_enough_for_a_new_cluster()
    {
        using var all = ProcessCluster.Start(3, s_setting);
        Write(all[0], "/precious", "1");
        PutOlderCopyBack(all, all[2]);
        all.WaitUntilAllServe();
        Write(all[0], "/later", "2");
        foreach (var (group, options) in s_groups)
            Ask(all, ["groups", "create", group, "--partitions", "1", .. options]);
        ulong[] tokens =
        [
            .. s_groups.Select(g =>
                ulong.Parse(Ask(all, "map", "put", "stock", "bolts", "17", "--group", g.Name), CultureInfo.InvariantCulture)
            ),
        ];

        foreach (int lost in new[] { 1, 2 })
        {
            all[lost].Kill();
            Directory.Delete(all[lost].Data, recursive: true);
            all[lost].Start();
        }
        var survivor = all[0];
        WaitForWords(survivor, "group lost", "copy " + survivor.Data, "quorate recover --data " + survivor.Data);
        var (code, _, error) = TestedCommand.Run("recover", "--data", survivor.Data, "--yes");
        Assert.True(code == 2 && error.Contains("in use by another process", StringComparison.Ordinal), error);
        Assert.Equal(0, survivor.Stop());
        (code, string said, error) = TestedCommand.Run("recover", "--data", survivor.Data, "--yes");
        output.WriteLine(said);
        Assert.True(code == 0, said + error);
        foreach (int lost in new[] { 1, 2 }) // they had formed themselves into what is left of the old cluster
        {
            Assert.Equal(0, all[lost].Stop());
            Directory.Delete(all[lost].Data, recursive: true);
        }
        foreach (var m in all.Members)
            m.Start();
        all.WaitUntilAllServe();
        foreach (var m in all.Members)
            Assert.Equal("1 2", Read(m, "/precious") + " " + Read(m, "/later"));
        foreach (var ((group, _), before) in s_groups.Zip(tokens))
        {
            Assert.Equal("17", Ask(all, "map", "get", "stock", "bolts", "--group", group));
            ulong next = ulong.Parse(Ask(all, "map", "put", "stock", "nuts", "18", "--group", group), CultureInfo.InvariantCulture);
            Assert.True(next > before, $"{group}: version {next} after {before}");
        }
    }

    private static readonly (string Name, string[] Options)[] s_groups =
    [
        ("raft", []),
        ("backed", ["--protocol", "primary-backup"]),
        ("mapped", ["--storage", "mapped"]),
    ];

    /// <summary>Where no client is let in yet, the same question is asked again: nothing has happened.</summary>
    private static string Ask(ProcessCluster all, params string[] words)
    {
        for (var end = DateTime.UtcNow.AddSeconds(40); ; )
        {
            var (code, said, error) = TestedCommand.Run([.. words, "--servers", all.Servers]);
            if (code == 0)
                return said.Trim();
            Assert.True(DateTime.UtcNow < end, $"{string.Join(' ', words)}: exit code {code}, {said}{error}");
        }
    }

    /// <summary>1 It is stopped and copied. 2 It is started, takes part in more, and is stopped. 3 The copy is put back.</summary>
    private static void PutOlderCopyBack(ProcessCluster all, ClusterMember member)
    {
        Assert.Equal(0, member.Stop());
        string copy = member.Data + ".copy";
        Copy(member.Data, copy);
        member.Start();
        member.WaitUntilServing(30);
        Write(all[0], "/since", "x");
        Assert.Equal(0, member.Stop());
        Directory.Delete(member.Data, recursive: true);
        Directory.Move(copy, member.Data);
        member.Start();
        WaitForWords(member, "is an older copy of this member's data directory", "starts with an empty directory");
        member.WaitUntilServing(30);
        Assert.Equal("x", Read(member, "/since"));
    }

    [NeedsFact(Needs.Root)]
    public void A_leader_whose_disk_is_full_hands_over_and_everybody_names_it()
    {
        using var disk = TinyDisk.Mount(400);
        using var all = ProcessCluster.Create(3, new ClusterOptions { Settings = ["segmentBytes=25165824", "snapshotDueBytes=33554432"] });
        var first = all[0];
        Directory.CreateSymbolicLink(first.Data, disk.Path);
        foreach (var m in all.Members)
            m.Start();
        all.WaitUntilAllServe();
        Lead(all, first);
        disk.Fill(24 << 20);
        using var s = new RawSession(all[1].Port, 30000);
        int refused = 0,
            kept = 0;
        for (; kept < 300; kept++)
            while (s.Call(Op.Create, Op.CreateBody("/n" + kept, new byte[400_000], Acl.Open, 0), 20).Err is not 0 and var err)
            {
                Assert.True(++refused < 200, $"after {kept} nodes writes are refused for good: {err}\n{all.Output()}");
                Thread.Sleep(50);
            }
        output.WriteLine($"{kept} nodes of 400 kB, {refused} refusals while the leadership moved");
        Assert.NotEqual(1, all.Leader().Id);
        WaitForWords(first, "the disk of this member is full", "transferring leadership to member");
        WaitForWords(all[1], "the disk of member 1 (");
        Assert.DoesNotContain("the disk of member", first.Process.Output, StringComparison.Ordinal);
    }

    private static void Lead(ProcessCluster all, ClusterMember member)
    {
        for (var end = DateTime.UtcNow.AddSeconds(20); all.Leader() != member; Thread.Sleep(100))
        {
            Assert.True(DateTime.UtcNow < end, "member 1 does not come to lead\n" + all.Output());
            _ = TestedCommand.Run("transfer-leadership", "--to", "1", "--http", "127.0.0.1:" + member.HttpPort);
        }
    }

    private static void Write(ClusterMember member, string path, string data)
    {
        using var s = Connect(member);
        _ = s.Must(Op.Create, Op.CreateBody(path, Encoding.ASCII.GetBytes(data), Acl.Open, 0));
        s.Close();
    }

    /// <summary>A member that comes back may hang up in the middle, too: the same question is asked again.</summary>
    private static string Read(ClusterMember member, string path)
    {
        for (var end = DateTime.UtcNow.AddSeconds(20); ; Thread.Sleep(100))
        {
            try
            {
                return ReadOnce(member, path);
            }
            catch (IOException) when (DateTime.UtcNow < end) { }
        }
    }

    private static string ReadOnce(ClusterMember member, string path)
    {
        using var s = Connect(member);
        _ = s.Must(Op.Sync, Op.JustPath(path));
        byte[] reply = s.Must(Op.GetData, Op.PathWatch(path, false)).Body;
        s.Close();
        int length = System.Buffers.Binary.BinaryPrimitives.ReadInt32BigEndian(reply);
        return Encoding.ASCII.GetString(reply.AsSpan(4, length));
    }

    /// <summary>A member that comes back may hang up once more, while it gets a snapshot.</summary>
    private static RawSession Connect(ClusterMember member)
    {
        for (var end = DateTime.UtcNow.AddSeconds(20); ; Thread.Sleep(100))
        {
            try
            {
                return new RawSession(member.Port, 2000);
            }
            catch (IOException) when (DateTime.UtcNow < end) { }
        }
    }

    private static void WaitForWords(ClusterMember member, params string[] words)
    {
        for (
            var end = DateTime.UtcNow.AddSeconds(40);
            !Array.TrueForAll(words, w => member.Process.Output.Contains(w, StringComparison.Ordinal));
            Thread.Sleep(100)
        )
            Assert.True(DateTime.UtcNow < end, $"member {member.Id} does not say '{string.Join("', '", words)}'\n{member.Output()}");
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (string file in Directory.GetFiles(from))
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
        foreach (string folder in Directory.GetDirectories(from))
            Copy(folder, Path.Combine(to, Path.GetFileName(folder)));
    }
}
