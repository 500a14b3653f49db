using System.Globalization;
using System.Net;
using System.Text.Json;

namespace Quorate.Interop.Tests.Typed;

/// <summary>The restart and disk replacement procedures of docs/run/operations.md, on real processes.</summary>
public sealed class MaintenanceTests : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>Gets the groups. GossipRestartTests restarts the members of a gossip group of this size in every run.</summary>
    public static TheoryData<string> Groups =>
        !Amounts.Full
            ? ["cache=4:storage=memory"]
            :
            [
                "cache=4:storage=memory",
                "gossip",
                "cache=4:zab:storage=memory",
                "cache=4:multi-paxos:storage=memory",
                "cache=4:primary-backup:storage=memory",
                "cache=4:storage=mapped",
                "cache=4",
            ];

    [Theory, MemberData(nameof(Groups))]
    public void A_rolling_restart_that_waits_for_the_ready_line_keeps_everything(string group)
    {
        int megabytes = Amounts.Full ? 100 : 20;
        using var members = Start(group);
        string name = group.Split('=')[0];
        Bulk(members, "fill", name, megabytes);
        Wait.Until(() => Ask(members[0], "/health/safe-to-stop").Code == HttpStatusCode.OK, "the first member is safe to stop");
        foreach (var member in members.Members)
        {
            Assert.Equal(0, member.Stop());
            member.Start();
            Wait.Until(() => member.ReadyLine is not null, $"member {member.Id} is ready");
        }
        Assert.StartsWith("missing 0 of", Bulk(members, "count", name, megabytes), StringComparison.Ordinal);
    }

    [Fact]
    public void Replacing_every_disk_and_waiting_for_ok_at_another_member_keeps_everything()
    {
        int megabytes = Amounts.Full ? 100 : 8;
        using var members = Start("orders=8");
        Bulk(members, "fill", "orders", megabytes);
        foreach (var member in members.Members)
        {
            var witness = members[member.Id % 3];
            Assert.Equal(0, member.Stop());
            Wait.Until(() => LevelAt(witness) != "ok", "the stop is noticed");
            Directory.Delete(member.Data, recursive: true);
            member.Start();
            Wait.Until(() => LevelAt(witness) == "ok", $"member {member.Id} has its votes back");
        }
        Assert.StartsWith("missing 0 of", Bulk(members, "count", "orders", megabytes), StringComparison.Ordinal);
    }

    [Fact]
    public void Command_probe_metrics_and_group_list_agree_about_a_partition_with_one_replica()
    {
        using var members = Start("solo=1:replicas=1");
        var holder = members.Members.Single(m => Status(m).GetProperty("groups")[0].GetProperty("held").GetInt32() == 1);
        var other = members[holder.Id % 3];
        string reason = "not safe to stop: partition 1 of group solo would have too few replicas left\n";
        Assert.Equal((HttpStatusCode.ServiceUnavailable, reason), Ask(holder, "/health/safe-to-stop"));
        Assert.Equal((1, $"member {holder.Id} is {reason}"), SafeToStop(holder));
        Wait.Until(() => SafeToStop(other) == (0, $"member {other.Id} is safe to stop\n"), "the other member may stop");
        Wait.Until(
            () => HasMetric(other, "quorate_cluster_may_fail", 0) && HasMetric(other, "quorate_member_safe_to_stop", 1),
            "metrics agree"
        );

        Assert.Equal(0, holder.Stop());
        Directory.Delete(holder.Data, recursive: true);
        holder.Start();
        Wait.Until(() => holder.ReadyLine is not null, "the dead partition does not block readiness");
        foreach (var member in members.Members)
        {
            Wait.Until(
                () =>
                    Ask(member, "/api/groups").Body.Contains("partition 1 cannot elect a leader", StringComparison.Ordinal)
                    && HasMetric(member, "quorate_groups_troubled", 1)
                    && HasMetric(member, "quorate_cluster_may_fail", -1),
                "the loss is shown"
            );
            Assert.NotEqual("ok", LevelAt(member));
        }
    }

    public void Dispose() => _http.Dispose();

    private ProcessCluster Start(string groups)
    {
        bool isGossip = groups == "gossip"; // settings cannot name such a group
        var members = ProcessCluster.Start(3, new ClusterOptions { Arguments = isGossip ? [] : ["--set", "groups=" + groups] });
        try
        {
            string[] create = [TestedCommand.Path, "groups", "create", groups, "--protocol", "gossip", "--servers", members.Servers];
            if (isGossip)
                Assert.Equal(0, ChildProcess.Run(create).Code);
            Wait.Until(
                () =>
                    members.Members.All(m =>
                        m.ReadyLine is not null && Status(m).GetProperty("groups").GetArrayLength() == 1 && LevelAt(m) == "ok"
                    ),
                "the group serves"
            );
            return members;
        }
        catch
        {
            members.Dispose();
            throw;
        }
    }

    private string Bulk(ProcessCluster members, string verb, string group, int megabytes)
    {
        var (code, output, error) = ChildProcess.Run(
            ["dotnet", Workers.Program, members.Servers, verb, group, megabytes.ToString(CultureInfo.InvariantCulture)],
            120
        );
        Assert.True(code == 0, output + error + members.Output());
        return output;
    }

    private (int Code, string Output) SafeToStop(ClusterMember member)
    {
        var (code, output, _) = TestedCommand.Run("status", "--safe-to-stop", "--http", member.HttpAddress);
        return (code, output);
    }

    private bool HasMetric(ClusterMember member, string name, int value) =>
        Ask(member, "/metrics")
            .Body.Contains(
                string.Create(CultureInfo.InvariantCulture, $"\n{name}{{id=\"{member.Id}\"}} {value}\n"),
                StringComparison.Ordinal
            );

    private string? LevelAt(ClusterMember member) => Status(member).TryGetProperty("level", out var level) ? level.GetString() : null;

    private JsonElement Status(ClusterMember member) => JsonSerializer.Deserialize<JsonElement>(Ask(member, "/api/status").Body);

    private (HttpStatusCode Code, string Body) Ask(ClusterMember member, string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{member.HttpAddress}{path}");
        using var response = _http.Send(request);
        using var reader = new StreamReader(response.Content.ReadAsStream());
        return (response.StatusCode, reader.ReadToEnd());
    }
}
