namespace Quorate.Interop.Tests.Recorder;

/// <summary>Three real members with their flight recorders on, foreign clients at them, one killed in the middle: each record runs again and is clean (docs/decisions/0011).</summary>
public class RecorderTests
{
    private static void Script(ProcessCluster e, string name) => Script(e.Servers, name);

    private static void Script(string servers, string name)
    {
        Prerequisites.Require(Needs.Kazoo);
        string script = Path.Combine(AppContext.BaseDirectory, "Kazoo", "scripts", name + ".py");
        var (code, output, error) = ChildProcess.Run([Prerequisites.Python, "-B", script, servers], 90);
        Assert.True(
            code == 0 && output.TrimEnd().EndsWith("OK", StringComparison.Ordinal),
            "exit code " + code + "\n" + output + "\n" + error
        );
    }

    private static string Replay(string record, string key, string name, int expected)
    {
        var (code, output, error) = TestedCommand.Run("replay", record, "--key", key);
        Assert.True(code == expected, name + ": exit code " + code + "\n" + output + "\n" + error);
        return output;
    }

    private static string Newest(string record) => Directory.GetFiles(record, "*.record").Order(StringComparer.Ordinal).Last();

    [NeedsFact(Needs.Kazoo)]
    public void Each_of_three_members_runs_again_as_it_ran()
    {
        using var e = ProcessCluster.Start(3, new ClusterOptions { Record = true });
        Thread.Sleep(500);
        Script(e, "basics");
        Script(e, "acl");
        var killed = e.Leader();
        string others = string.Join(',', e.Servers.Split(',').Where((_, i) => e[i] != killed)); // a client that knows the killed one alone would wait for ever
        var storm = Task.Run(() => Script(others, "locks"));
        Thread.Sleep(700);
        killed.Kill();
        storm.Wait();

        // As the kill left it; and with its tail torn, as a machine that went down would have.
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
        int end = Array.FindLastIndex(newest, b => b != 0) + 1; // a killed member's file is filled up with zeros
        File.WriteAllBytes(Newest(torn), newest[..(end - 11)]);
        Assert.Contains(" bytes are an incomplete write", Replay(torn, key, "torn", 0), StringComparison.Ordinal);
        newest[end - 11] ^= 0x20;
        File.WriteAllBytes(Newest(torn), newest);
        Assert.Contains("DAMAGED RECORD: " + Newest(torn) + ", offset ", Replay(torn, key, "flipped", 1), StringComparison.Ordinal);

        killed.Start();
        e.WaitUntilAllServe();
        Script(e, "watchers");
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
