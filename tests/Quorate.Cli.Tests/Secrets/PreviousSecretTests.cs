using System.Text.Json;
using Quorate.Cli.Export;
using Quorate.Cli.Tests.Export;
using Quorate.Client;
using static Quorate.Cli.Tests.Secrets.TestSecrets;

namespace Quorate.Cli.Tests.Secrets;

/// <summary>Tests that an operator can see which clients still use the previous secret (secret.md §7).</summary>
[Trait("Tier", "Slow")]
public sealed class PreviousSecretTests
{
    private static readonly ClusterOptions s_rotating = new()
    {
        Settings = [$"secret={Own}", $"previousSecret={Other}", "openPorts=client"],
    };

    [Fact]
    public async Task The_status_and_the_sessions_show_each_client_with_the_previous_secret()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(2, static o =>
            (o.Secret, o.PreviousSecret, o.OpenPorts) = (Own, Other, "client")
        );
        await using var current = await ConnectAsync(cluster[1].ZooKeeper, "new", $";clientKey={KeyOf(Own)}");
        await using var both = await ConnectAsync(cluster[2].ZooKeeper, "both", $";clientKey={KeyOf(Other)},{KeyOf(Own)}");
        await using var plain = await ConnectAsync(cluster[2].ZooKeeper, "plain", "");
        var old = await ConnectAsync(cluster[2].ZooKeeper, "old", $";clientKey={KeyOf(Other)}");
        await current.Groups.CreateAsync("orders", new QuorateGroupOptions { Partitions = 1, Replicas = 2 });
        await old.GetGroup("orders").GetCounter("c").IncrementAsync();
        var zooKeeper = old.Session();
        await zooKeeper.SendAsync(ZnodeRequest.Sync());

        var sessions = await current.Sessions.ListAsync().Where(static s => s.Protocol is "typed" or "zookeeper").ToListAsync();
        Assert.Equal(
            ["typed both current", "typed new current", "typed old previous", "typed plain none", "zookeeper  previous"],
            sessions.Select(static s => $"{s.Protocol} {s.ClientName} {s.Credential}").Distinct().Order(StringComparer.Ordinal)
        );
        string list = InProcessCommand.Run("sessions", "--servers", $"{cluster[1].ZooKeeper};clientKey={KeyOf(Own)}").AssertSuccess();
        Assert.Matches("\"old\" .*, with the previous secret", list);
        Assert.Matches("\"plain\" .*, without the secret", list);
        Assert.DoesNotMatch("\"new\" .*secret", list);
        await cluster.WaitForStatusAsync(1, static s =>
            s.Members is [_, { PreviousSecretUsedAt: not null }] && s.Members.Sum(static m => m.PreviousSecretConnections) >= 2
        );
        Assert.Contains(cluster.Log.GetSnapshot(), static line => line.Message.Contains("previousSecret: a client at 127.0.0.1"));

        await zooKeeper.DisposeAsync();
        await old.DisposeAsync();
        await cluster.WaitForStatusAsync(1, static s => s.Members.All(static m => m.PreviousSecretConnections == 0));
    }

    [Fact]
    public async Task A_command_that_proves_the_previous_secret_over_HTTP_is_shown_and_the_member_is_replayed()
    {
        await using var cluster = await ProcessCluster.StartAsync(1, s_rotating with { Record = true });
        string[] change = [TestedCommand.Path, "members", "remove", "9", "--http", cluster[0].HttpAddress];

        ChildProcess.Run(change, options: InEnvironment);
        await cluster.WaitUntilAsync(() => Status(cluster[0]).Contains("member 1: 0 connections"));
        Assert.DoesNotContain("previousSecret: a client", cluster[0].Process.Output);
        ChildProcess.Run(change, options: new() { Environment = [("QUORATE_SECRET", Other)] });
        await cluster.WaitUntilAsync(() => Status(cluster[0]).Contains("member 1: 0 connections, last login 2"));

        await using (await ConnectAsync(cluster[0].Address, "old", $";clientKey={KeyOf(Other)}"))
            Assert.Contains("\"credential\":\"previous\"", Run("sessions", "--json", "--servers", cluster.Servers).AssertSuccess());
        cluster[0].Stop();
        ChildProcess.Run([TestedCommand.Managed, "replay", cluster[0].RecordDirectory]).AssertSuccess();
    }

    [Theory, NewestRelease]
    public async Task A_member_of_an_earlier_release_is_unknown_and_tolerates_the_reports(string release)
    {
        string earlier = EarlierRelease.Named(release).Command;
        await using var cluster = ProcessCluster.Create(2, s_rotating);
        cluster[1].Program = earlier;
        await cluster.StartAllAsync();
        await cluster.WaitUntilAllServeAsync();
        await using var first = await ConnectAsync(cluster[0].Address, "first", $";clientKey={KeyOf(Other)}");
        await using var second = await ConnectAsync(cluster[1].Address, "second", $";clientKey={KeyOf(Other)}");

        await cluster.WaitUntilAsync(() => Status(cluster[0]).Contains("member 1: 1 connection,"));
        Assert.Contains("member 2: unknown", Status(cluster[0]));
        foreach (var member in cluster.Members)
        {
            string list = Run("sessions", "--servers", member.Address).AssertSuccess();
            Assert.Matches("\"first\" .*, with the previous secret", list);
            Assert.Matches("\"second\" .*, secret unknown", list);
        }
        Assert.Contains("\"first\"", ChildProcess.Run([earlier, "sessions", "--servers", cluster[0].Address]).AssertSuccess());
        using var http = cluster[1].CreateHttpClient();
        var seen = JsonElement.Parse(await http.GetStringAsync("api/status")).GetProperty("members")[0];
        Assert.Equal(JsonValueKind.Number, seen.GetProperty("freeBytes").ValueKind); // it has read the longer load frame
    }

    /// <summary>Follows the first restart of "Change the secret" in docs/run/security.md.</summary>
    [Fact]
    public async Task The_check_before_a_restart_works_at_a_member_that_lacks_the_secret()
    {
        await using var cluster = await ProcessCluster.StartAsync(3);
        string guide = await File.ReadAllTextAsync(Checkout.PathOf("docs/run/security.md"));
        Assert.Contains("quorate status --safe-to-stop --http ", guide);

        await cluster.WaitUntilAsync(() => Run("status", "--safe-to-stop", "--http", cluster[0].HttpAddress).Code == 0);
    }

    private static string Status(ClusterMember member) => TestedCommand.Run("status", "--plain", "--http", member.HttpAddress).Output;

    private static async Task<ConnectedClient> ConnectAsync(string address, string name, string key)
    {
        var client = (ConnectedClient)
            QuorateClient.Create(new QuorateClientOptions { ConnectionString = address + key, ClientName = name });
        await client.ConnectAsync();
        return client;
    }
}
