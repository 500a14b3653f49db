using System.Text.Json;

namespace Quorate.Contract.Tests.Operations;

/// <summary>
/// docs/reference/settings.md and log-events.md, and the limits of limits.md that a setting or a request reaches. The sizes of
/// ZooKeeper requests are in Quorate.Interop.Tests (conformance row 15, LargeRequestsTests), and nine members in DevTests.
/// </summary>
public sealed class SettingsTests
{
    /// <summary>The command <c>settings</c> checks a file as <c>serve</c> would, and opens no port.</summary>
    [Theory]
    [InlineData("id", 254, 255, 0, "1 to 254")]
    [InlineData("jute.maxbuffer", 4_186_112, 4_186_113, 3, "4186112")]
    [InlineData("segmentBytes", 75_497_472, 75_497_472 - 4096, 9, "with 9 members it must be at least 75497472")]
    public void A_setting_is_accepted_at_its_limit_and_refused_past_it(string name, int atLimit, int pastLimit, int members, string reason)
    {
        Commands.Run($"settings --config {FileOf(name, atLimit, members)}").Expect(0);
        Commands.Run($"settings --config {FileOf(name, pastLimit, members)}").Expect(2, reason);
    }

    [Fact]
    public void The_default_segment_allows_64_members()
    {
        Commands.Run($"settings --config {FileOf("id", 1, 64, "raft")}").Expect(0);
        Commands.Run($"settings --config {FileOf("id", 1, 65, "raft")}").Expect(2, "at most 64 members");
    }

    [Fact]
    public void Raft_allows_requests_of_8_MiB()
    {
        Commands.Run($"settings --config {FileOf("jute.maxbuffer", 8_388_608, 5, "raft")}").Expect(0);
        Commands.Run($"settings --config {FileOf("jute.maxbuffer", 8_388_609, 5, "raft")}").Expect(2, "to 8388608");
    }

    [Fact]
    public void Ten_voters_are_refused() =>
        Commands.Run($"settings --config {FileOf("segmentBytes", 128 << 20, members: 10)}").Expect(2, "at most 9 may vote");

    [Fact]
    public void An_unknown_name_is_an_error_in_a_file_and_a_warning_in_the_environment()
    {
        Commands.Run($"settings --config {FileOf("tickTim", 1000)}").Expect(2, "tickTime");
        Commands.Run($"settings --config {FileOf("initLimit", 10)}", ("QUORATE_TICKTIM", "1")).Expect(0, "QUORATE_TICKTIM");
    }

    [Fact]
    public void The_environment_overrides_the_file() =>
        Assert.Matches(
            @"jute.maxbuffer\W+222222",
            Commands.Run($"settings --config {FileOf("JUTE.MAXBUFFER", 111_111)}", ("QUORATE_JUTE_MAXBUFFER", "222222")).Expect(0).Out
        );

    [Fact]
    public async Task The_log_has_numbered_events_and_settings_do_not_change_an_existing_group()
    {
        using var cluster = Procedures.StartCluster(1, "logFormat=json");
        var member = cluster[0];
        cluster.Command("groups create orders --partitions 1 --timeout 60").Expect(0);
        member.Kill();
        member.Arguments = ["--set", "groups=orders=2"];
        await member.StartUntilReadyAsync();
        await member.UntilLogAsync("exists with 1 partitions instead of 2");
        await member.UntilHoldsAsync("orders", count => count == 1);
        member.Terminate();

        string[] events =
        [
            .. member
                .Process.Output.Split('\n')
                .Where(line => line.StartsWith('{'))
                .Select(line => JsonSerializer.Deserialize<JsonElement>(line))
                .Select(line => $"{line.GetProperty("event")} {line.GetProperty("kind")} {line.GetProperty("level")}"),
        ];
        Assert.Equal(("1001 Started info", "1003 Stopped info"), (events[0], events[^1]));
        Assert.Contains("1001 Started warn", events); // the previous run was killed
        Assert.Contains("1100 Serving info", events);
        Assert.Contains("1002 Stopping info", events);
    }

    [Fact]
    public async Task A_register_has_a_key_of_1024_bytes_and_a_value_of_65536()
    {
        using var ensemble = ProcessCluster.Create(1);
        var member = ensemble[0];
        using var process = Commands.Start(
            $"serve --protocol caspaxos --data {member.Data} --http {member.HttpAddress} --set {ClusterOptions.SmallSegments}"
        );
        await member.UntilMetricAsync("quorate_status_level", 0);
        string path = "/registers/" + new string('k', 1024),
            value = new('v', 65_536);
        (await member.SendAsync("PUT " + path, value)).Expect(200);
        (await member.SendAsync("PUT " + path, value + "v")).Expect(413, "65536");
        (await member.SendAsync($"PUT {path}k", "v")).Expect(400, "a key must have 1 to 1024 bytes");
        Assert.Equal(value, (await member.SendAsync("GET " + path)).Body);
    }

    private static string FileOf(string name, int value, int members = 0, string protocol = "totem")
    {
        var settings = new Dictionary<string, object> { [name] = value };
        if (members > 0)
            settings["protocol"] = protocol;
        if (members > 0)
            settings["members"] = Enumerable.Range(1, members).ToDictionary(id => id, id => $"127.0.0.1:{7100 + id}");
        string file = Path.Combine(Scratch.NewDirectory(), "quorate.json");
        File.WriteAllText(file, JsonSerializer.Serialize(settings));
        return file;
    }
}
