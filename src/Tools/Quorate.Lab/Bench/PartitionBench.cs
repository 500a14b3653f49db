using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Quorate.Commands;
using Quorate.Lab.Chaos.Members;
using Quorate.Lab.Chaos.Proxy;
using Spectre.Console;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench partition</c>, which compares a Raft map and a gossip map during a network partition.</summary>
internal sealed class PartitionBench(double seconds, CancellationToken cancelled)
{
    private const int Members = 3;
    private const int Timeout = 1_000;
    private const int Pause = 100;
    private const string Group = "gossip";
    private const string Name = "bench";
    private const string Shared = "who";

    public static Command Create()
    {
        var length = Flag.Seconds("--seconds", 6, "Duration of the network partition");
        var command = new Command(
            "partition",
            "Compare a raft map and a gossip map during a network partition. Isolates one of three members, and shows the responses on "
                + "both sides."
        )
        {
            length,
        };
        command.SetAction(parsed =>
            Interrupt.Run(async cancelled =>
            {
                double seconds = parsed.GetInRange(length, 3, 600);
                string directory = Directory.CreateTempSubdirectory("quorate-partition-").FullName;
                try
                {
                    using var members = new QuorateEnsemble(Members, directory, "raft");
                    using var proxies = new Proxies(Members, members.Routes, members.IdentifyCaller);
                    for (int i = 0; i < Members; i++)
                        members.Start(i); // the members die with the thread that starts them
                    await new PartitionBench(seconds, cancelled).RunAsync(members, proxies);
                }
                finally
                {
                    Directory.Delete(directory, recursive: true);
                }
                return 0;
            })
        );
        return command;
    }

    private async Task RunAsync(QuorateEnsemble members, Proxies proxies)
    {
        Address[] servers = [.. Enumerable.Range(0, Members).Select(members.ClientOf)];
        await Failover.WaitUntilAllServeAsync(servers, 0, cancelled);
        await using var clients = new BenchClients(Members, i => AsRemote(servers[i]));
        await clients[0].Groups.CreateAsync(Group, new QuorateGroupOptions { Protocol = "gossip" }, cancelled);
        foreach (var client in clients)
            await WarmUpAsync(client);
        long micros = (long)(seconds * Instant.MicrosPerMilli * 1_000);
        proxies.Post(links =>
        {
            for (int other = 1; other < Members; other++)
            {
                links.Stall(Members, other, proxies.Now + micros);
                links.Stall(other, Members, proxies.Now + micros);
            }
        });
        var answers = await Task.WhenAll(clients.Select(ProbeAllAsync));
        ShowAnswers(answers);
        await ShowAfterwardsAsync(clients);
    }

    /// <summary>
    /// Returns a non-loopback address of the server. A client that uses it is not told the other members' loopback addresses, so it stays
    /// on its side of the partition.
    /// </summary>
    private static string AsRemote(Address server) => $"0.0.0.0:{server.Port}";

    private async Task WarmUpAsync(QuorateClient client)
    {
        await client.GetMap<string, string>(Name).SetAsync(Shared, "nobody", cancelled);
        await client.GetGossip(Group).GetMap<string, string>(Name).PutAsync(Shared, "nobody", null, cancelled);
    }

    /// <summary>Writes and reads both maps concurrently through one member.</summary>
    private Task<(int Answered, int Asked)[]> ProbeAllAsync(QuorateClient client, int index)
    {
        string own = $"member {index + 1}'s client";
        var raft = client.GetMap<string, string>(Name);
        var gossip = client.GetGossip(Group).GetMap<string, string>(Name);
        return Task.WhenAll(
            ProbeAsync(stop => raft.SetAsync(Shared, own, stop)),
            ProbeAsync(stop => raft.GetAsync(Shared, stop)),
            ProbeAsync(stop => gossip.PutAsync(Shared, own, null, stop)),
            ProbeAsync(stop => gossip.SeeAsync(Shared, stop))
        );
    }

    /// <summary>Repeats a call while the partition lasts. A call that takes more than a second counts as unanswered.</summary>
    private async Task<(int Answered, int Asked)> ProbeAsync(Func<CancellationToken, Task> call)
    {
        int answered = 0;
        int asked = 0;
        var last = TimeSpan.FromSeconds(seconds) - TimeSpan.FromMilliseconds(Timeout + Pause);
        for (var all = Stopwatch.StartNew(); all.Elapsed < last; await Task.Delay(Pause, cancelled))
        {
            asked++;
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
            timeout.CancelAfter(Timeout);
            try
            {
                await call(timeout.Token);
                answered++;
            }
            catch (Exception none) when (none is QuorateException or OperationCanceledException && !cancelled.IsCancellationRequested)
            {
                // The call counts as unanswered.
            }
        }
        return (answered, asked);
    }

    private static void ShowAnswers((int Answered, int Asked)[][] answers)
    {
        var table = new Table()
            .Border(TableBorder.Rounded)
            .AddColumns("answered while member 3 is cut off", "member 1", "member 2", "member 3");
        string[] rows = ["raft map, writes", "raft map, reads", "gossip map, writes", "gossip map, reads"];
        for (int row = 0; row < rows.Length; row++)
            table.AddRow([
                rows[row],
                .. answers.Select(a => string.Create(CultureInfo.InvariantCulture, $"{a[row].Answered} of {a[row].Asked}")),
            ]);
        AnsiConsole.Write(table);
    }

    /// <summary>Waits until the three members agree on the entry that all clients wrote, and prints it.</summary>
    private async Task ShowAfterwardsAsync(BenchClients clients)
    {
        for (var healing = Stopwatch.StartNew(); ; await Task.Delay(Pause, cancelled))
        {
            string[] raft = await Task.WhenAll(clients.Select(RaftAsync));
            string[] gossip = await Task.WhenAll(clients.Select(GossipAsync));
            if (gossip.Distinct().Count() == 1 && raft.Distinct().Count() == 1)
            {
                Console.WriteLine("afterwards all three members agree on the last writer:");
                Console.WriteLine($"  raft map    {raft[0]}");
                Console.WriteLine($"  gossip map  {gossip[0]}");
                return;
            }
            if (healing.Elapsed.TotalSeconds > 60)
                throw new CommandException($"the members still disagree: {string.Join("; ", raft.Concat(gossip))}", 1);
        }
    }

    private async Task<string> RaftAsync(QuorateClient client) =>
        await client.GetMap<string, string>(Name).GetValueOrDefaultAsync(Shared, cancelled) ?? "nobody";

    private async Task<string> GossipAsync(QuorateClient client)
    {
        var seen = await client.GetGossip(Group).GetMap<string, string>(Name).SeeAsync(Shared, cancelled);
        return seen is null ? "nobody" : string.Join(" and ", seen.Values.Order(StringComparer.Ordinal));
    }
}
