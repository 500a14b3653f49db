using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using Xunit.Abstractions;

namespace Quorate.Contract.Tests.Client;

/// <summary>Kills the leader of three members with a secret, while each client holds a lock. It also is a benchmark (bench/README.md).</summary>
[Trait("Category", "Exclusive"), Trait("Tier", Tier.FullOnNet8)]
public sealed class MassReconnectTests(ITestOutputHelper output)
{
    /// <summary>The figure that is printed varies by chance, so the test fails only far above the usual share.</summary>
    private const double MaxShare = 0.75;

    private static readonly (string, string)[] s_secret = [("QUORATE_SECRET", "the secret of the cluster in this test")];

    private static int Clients => int.Parse(Environment.GetEnvironmentVariable("QUORATE_CLIENTS") ?? "200", CultureInfo.InvariantCulture);

    [Fact]
    public async Task The_clients_of_a_killed_leader_keep_their_locks_and_use_both_survivors()
    {
        await using var cluster = ProcessCluster.Create(3, new ClusterOptions { Environment = s_secret });
        string connectionString = await StartAsync(cluster);
        var clients = new QuorateClient[Clients];
        var grants = new Grant[Clients];
        try
        {
            await Parallel.ForAsync(0, Clients, async (i, token) =>
                grants[i] = await (clients[i] = QuorateClient.Create(connectionString)).GetLock($"lock{i}").AcquireAsync(token)
            );
            var before = await StatusesOfAsync(cluster.Members);
            var leader = cluster.Members.Single(member => member.Id == before[0].Leader);

            leader.Kill();
            var elapsed = Stopwatch.StartNew();
            await Task.WhenAll(clients.Select(WaitUntilServedAsync));

            var after = await StatusesOfAsync(cluster.Members.Where(member => member != leader));
            int[] gained = [.. after.Select(now => now.Connections - before.Single(then => then.Id == now.Id).Connections)];
            double share = gained.Max() / (double)gained.Sum();
            int lost = grants.Count(static grant => grant.Lost.IsCancellationRequested);
            output.WriteLine(
                $"{Clients} clients: the survivors got {gained[0]} and {gained[1]} ({share:P0}) in {elapsed.Elapsed.TotalSeconds:F1} s, and {lost} locks were lost"
            );
            Assert.Equal(0, lost);
            Assert.InRange(share, 0.5, MaxShare);
        }
        finally
        {
            await Task.WhenAll(clients.OfType<QuorateClient>().Select(static client => client.DisposeAsync().AsTask()));
        }
    }

    private static async Task<string> StartAsync(ProcessCluster cluster)
    {
        foreach (var member in cluster.Members)
            member.Start();
        await Task.WhenAll(cluster.Members.Select(static member => member.Process.WaitForOutputAsync("ready: ")));
        var key = ChildProcess.Run([TestedCommand.Path, "client-key"], options: new() { Environment = s_secret });
        return $"{cluster.Servers};clientKey={key.AssertSuccess().Trim()}";
    }

    private static async Task WaitUntilServedAsync(QuorateClient client) =>
        await client.GetCounter("served").WithTimeout(Wait.Timeout).GetAsync();

    private static Task<Status[]> StatusesOfAsync(IEnumerable<ClusterMember> members) =>
        Task.WhenAll(
            members.Select(static async member =>
            {
                using var http = member.CreateHttpClient();
                return (await http.GetFromJsonAsync<Status>("api/status"))!;
            })
        );

    private sealed record Status(int Id, int Leader, int Connections);
}
