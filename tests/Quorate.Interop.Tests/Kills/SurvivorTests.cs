using System.Globalization;
using System.Text;
using Quorate.Interop.Tests.BadInput;
using Quorate.TestKit.Jute;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.Kills;

/// <summary>
/// Checks disaster recovery with real processes and disks: an older copy of a member is restored, two of three machines are lost, and the
/// leader's disk is full.
/// </summary>
public sealed class SurvivorTests(ITestOutputHelper output)
{
    // The longest session timeout is 20 ticks, so the recovered cluster admits clients soon.
    private static readonly ClusterOptions s_setting = ShortSessions.Options;

    [Fact, Trait("Tier", "Full")]
    public void An_older_copy_is_discarded_and_one_survivor_is_enough_for_a_new_cluster()
    {
        using var all = ProcessCluster.Start(3, s_setting);
        Write(all[0], "/precious", "1");
        PutOlderCopyBack(all, all[2]);
        all.WaitUntilAllServe();
        Write(all[0], "/later", "2");
        foreach (var (group, options) in s_groups)
            RunCommand(all, ["groups", "create", group, "--partitions", "1", .. options]);
        ulong[] tokens =
        [
            .. s_groups.Select(g =>
                ulong.Parse(RunCommand(all, "map", "put", "stock", "bolts", "17", "--group", g.Name), CultureInfo.InvariantCulture)
            ),
        ];

        foreach (int lost in new[] { 1, 2 })
        {
            all[lost].Kill();
            Directory.Delete(all[lost].Data, recursive: true);
            all[lost].Start();
        }
        var survivor = all[0];
        WaitForLog(survivor, "group lost", "copy " + survivor.Data, "quorate recover --data " + survivor.Data);
        var (code, _, error) = TestedCommand.Run("recover", "--data", survivor.Data, "--yes");
        Assert.True(code == 2 && error.Contains("in use by another process", StringComparison.Ordinal), error);
        Assert.Equal(0, survivor.Stop());
        (code, string printed, error) = TestedCommand.Run("recover", "--data", survivor.Data, "--yes");
        output.WriteLine(printed);
        Assert.True(code == 0, printed + error);
        foreach (int lost in new[] { 1, 2 }) // their new directories belong to the old cluster
        {
            Assert.Equal(0, all[lost].Stop());
            Directory.Delete(all[lost].Data, recursive: true);
        }
        all.StartAll();
        foreach (var m in all.Members)
            Assert.Equal("1 2", Read(m, "/precious") + " " + Read(m, "/later"));
        foreach (var ((group, _), before) in s_groups.Zip(tokens))
        {
            Assert.Equal("17", RunCommand(all, "map", "get", "stock", "bolts", "--group", group));
            ulong next = ulong.Parse(RunCommand(all, "map", "put", "stock", "nuts", "18", "--group", group), CultureInfo.InvariantCulture);
            Assert.True(next > before, $"{group}: version {next} after {before}");
        }
    }

    private static readonly (string Name, string[] Options)[] s_groups =
    [
        ("raft", []),
        ("backed", ["--protocol", "primary-backup"]),
        ("mapped", ["--storage", "mapped"]),
    ];

    /// <summary>Repeats a command until the cluster admits clients. A refused command has no effect.</summary>
    private static string RunCommand(ProcessCluster all, params string[] words)
    {
        ProcessResult result = default;
        Wait.Until(() => (result = all.Run(words)).Code == 0, string.Join(' ', words), details: () => $"{result}");
        return result.Output.Trim();
    }

    /// <summary>Copies the member's directory, lets the member accept further writes, and then restores the copy.</summary>
    private static void PutOlderCopyBack(ProcessCluster all, ClusterMember member)
    {
        Assert.Equal(0, member.Stop());
        string copy = member.Data + ".copy";
        Copy(member.Data, copy);
        member.Start();
        member.WaitUntilServing();
        Write(all[0], "/since", "x");
        Assert.Equal(0, member.Stop());
        Directory.Delete(member.Data, recursive: true);
        Directory.Move(copy, member.Data);
        member.Start();
        WaitForLog(member, "is an older copy of this member's data directory", "starts with an empty directory");
        member.WaitUntilServing();
        Assert.Equal("x", Read(member, "/since"));
    }

    [NeedsFact(Needs.Root)]
    public void A_leader_whose_disk_is_full_transfers_leadership_and_all_members_report_it()
    {
        using var disk = TinyDisk.Mount(400);
        using var all = ProcessCluster.Create(3, new ClusterOptions { Settings = ["snapshotDueBytes=33554432"] });
        var first = all[0];
        Directory.CreateSymbolicLink(first.Data, disk.Path);
        all.StartAll();
        Leadership.TransferTo(first, all);
        disk.Fill(24 << 20);
        using var s = new RawSession(all[1].Port, 30000);
        int refused = 0,
            kept = 0;
        for (; kept < (Amounts.Full ? 300 : 120); kept++)
            while (s.Call(Op.Create, Op.CreateBody("/n" + kept, new byte[400_000], Acl.Open, 0), 20).Err is not 0 and var err)
            {
                Assert.True(++refused < 200, $"after {kept} nodes writes are still refused: {err}\n{all.Output()}");
                Thread.Sleep(50);
            }
        output.WriteLine($"{kept} nodes of 400 kB, {refused} refusals while the leadership moved");
        Assert.NotEqual(1, all.Leader().Id);
        WaitForLog(first, "the disk of this member is full", "transferring leadership to member");
        WaitForLog(all[1], "the disk of member 1 (");
        Assert.DoesNotContain("the disk of member", first.Process.Output, StringComparison.Ordinal);
    }

    private static void Write(ClusterMember member, string path, string data)
    {
        using var s = Connect(member);
        _ = s.CallOrThrow(Op.Create, Op.CreateBody(path, Encoding.ASCII.GetBytes(data), Acl.Open, 0));
        s.Close();
    }

    /// <summary>Repeats the read, because a restarted member may disconnect during it.</summary>
    private static string Read(ClusterMember member, string path) => Sessions.RetryWhileDisconnected(member, () => ReadOnce(member, path));

    private static string ReadOnce(ClusterMember member, string path)
    {
        using var s = Connect(member);
        _ = s.CallOrThrow(Op.Sync, Op.JustPath(path));
        byte[] reply = s.CallOrThrow(Op.GetData, Op.PathWatch(path, false)).Body;
        s.Close();
        int length = System.Buffers.Binary.BinaryPrimitives.ReadInt32BigEndian(reply);
        return Encoding.ASCII.GetString(reply.AsSpan(4, length));
    }

    /// <summary>Repeats the handshake, because a restarted member disconnects clients while it installs a snapshot.</summary>
    private static RawSession Connect(ClusterMember member) => Sessions.OpenWhenAdmitted(member, 2000);

    private static void WaitForLog(ClusterMember member, params string[] texts) =>
        member.Process.WaitUntil(() => texts.All(member.Process.Output.Contains), $"the log contains {string.Join(" and ", texts)}");

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (string file in Directory.GetFiles(from))
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
        foreach (string folder in Directory.GetDirectories(from))
            Copy(folder, Path.Combine(to, Path.GetFileName(folder)));
    }
}
