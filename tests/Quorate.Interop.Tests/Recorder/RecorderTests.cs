namespace Quorate.Interop.Tests.Recorder;

/// <summary>Records members under kazoo load, kills the leader, and replays each recording (docs/internals/decisions/0011).</summary>
/// <remarks>The first member is recorded as the leader and then as a follower.</remarks>
public sealed class RecorderTests
{
    private static string Replay(string record, string key, string name, int expected)
    {
        var (code, output, error) = ChildProcess.Run([TestedCommand.Managed, "replay", record, "--key", key]);
        Assert.True(code == expected, name + ": exit code " + code + "\n" + output + "\n" + error);
        return output;
    }

    private static string Newest(string record) => Directory.GetFiles(record, "*.record").Order(StringComparer.Ordinal).Last();

    [NeedsFact(Needs.Kazoo), Trait("Tier", "Full")]
    public void The_recording_of_each_member_replays_cleanly()
    {
        using var e = ProcessCluster.Create(3);
        foreach (var member in e.Members)
            (member.Program, member.Arguments) = (TestedCommand.Managed, ["--record", member.RecordDirectory]);
        e.StartAll();
        var killed = e[0];
        Leadership.TransferTo(killed, e);

        KazooScript.Run("basics", e);
        KazooScript.Run("acl", e);

        // A client that uses only the killed member would wait forever.
        string others = string.Join(',', e.Servers.Split(',').Where((_, i) => e[i] != killed));
        long before = killed.AppliedZxid();
        var load = Task.Run(() => KazooScript.Run("locks", e, others));
        e.WaitUntil(() => load.IsCompleted || killed.AppliedZxid() > before + 20, "the script writes");
        killed.Kill();
        load.Wait();

        // Replay the recording as the kill left it, and then with a torn tail, as after a power failure.
        string key = Path.Combine(killed.Data, "record.key"),
            torn = Path.Combine(killed.Directory, "torn");
        Assert.Contains(
            "the recording ends while the member is running",
            Replay(killed.RecordDirectory, key, "killed", 0),
            StringComparison.Ordinal
        );
        Directory.CreateDirectory(torn);
        foreach (string file in Directory.GetFiles(killed.RecordDirectory))
            File.Copy(file, Path.Combine(torn, Path.GetFileName(file)));
        byte[] newest = File.ReadAllBytes(Newest(torn));
        int end = Array.FindLastIndex(newest, b => b != 0) + 1; // a killed member's file is padded with zeros
        File.WriteAllBytes(Newest(torn), newest[..(end - 11)]);
        Assert.Contains(" bytes are an incomplete write", Replay(torn, key, "torn", 0), StringComparison.Ordinal);
        newest[end - 11] ^= 0x20;
        File.WriteAllBytes(Newest(torn), newest);
        Assert.Contains("DAMAGED RECORD: " + Newest(torn) + ", offset ", Replay(torn, key, "flipped", 1), StringComparison.Ordinal);

        killed.Start();
        e.WaitUntilAllServe();
        KazooScript.Run("watchers", e);
        foreach (var member in e.Members)
            Assert.Equal(0, member.Stop());
        foreach (var member in e.Members)
        {
            string output = Replay(member.RecordDirectory, Path.Combine(member.Data, "record.key"), "member" + member.Id, 0);
            Assert.Contains("the member stopped: asked to", output, StringComparison.Ordinal);
            Assert.Contains("clean: ", output, StringComparison.Ordinal);
        }
    }
}
