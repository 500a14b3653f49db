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
    private const int Members = 3, Timeout = 1_000, Pause = 100;
    private const string Group = "gossip", Name = "bench", Shared = "who";

    public static Command Create()
    {
        var length = new Option<double>("--seconds")
        {
            Description = "Duration of the network partition", DefaultValueFactory = _ => 6, HelpName = "S",
            CustomParser = DurationOption.Seconds,
        };
        var command = new Command("partition",
            "Compare a raft map and a gossip map during a network partition. Isolates one of three members, and shows the responses on "
                + "both sides.") { length };
        command.SetAction(parsed => Interrupt.Run(async cancelled =>
        {
            if (parsed.GetValue(length) is not (>= 3 and <= 600)) throw new CommandException("--seconds: must be 3 to 600");
            string directory = Directory.CreateTempSubdirectory("quorate-partition-").FullName;
            try
            {
                using var members = new QuorateEnsemble(Members, directory, "raft");
                using var proxies = new Proxies(Members, members.Routes, members.IdentifyCaller);
                for (int i = 0; i < Members; i++) members.Start(i); // on the thread that lives as long as they do
                await new PartitionBench(parsed.GetValue(length), cancelled).RunAsync(members, proxies).ConfigureAwait(false);
            }
            finally
            {
                Directory.Delete(directory, recursive: true);
            }
            return 0;
        }));
        return command;
    }

    private async Task RunAsync(QuorateEnsemble members, Proxies proxies)
    {
        Address[] servers = [.. Enumerable.Range(0, Members).Select(members.ClientOf)];
        await Failover.WaitUntilAllServeAsync(servers, 0, cancelled).ConfigureAwait(false);
        QuorateClient[] clients = [.. servers.Select(static s => QuorateClient.Create(AsOfAnotherMachine(s)))];
        try
        {
            await clients[0].Groups.CreateAsync(Group, new QuorateGroupOptions { Protocol = "gossip" }, cancelled).ConfigureAwait(false);
            foreach (var client in clients) await WarmUpAsync(client).ConfigureAwait(false);
            long micros = (long)(seconds * Instant.MicrosPerMilli * 1_000);
            proxies.Post(links =>
            {
                for (int other = 1; other < Members; other++)
                {
                    links.Stall(Members, other, proxies.Now + micros);
                    links.Stall(other, Members, proxies.Now + micros);
                }
            });
            var answers = await Task.WhenAll(clients.Select(ProbeAllAsync)).ConfigureAwait(false);
            ShowAnswers(answers);
            await ShowAfterwardsAsync(clients).ConfigureAwait(false);
        }
        finally
        {
            foreach (var client in clients) await client.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Who does not dial a loopback address learns none from a member, so each client stays at its member, on its side of the cut.
    /// </summary>
    private static string AsOfAnotherMachine(Address server) =>
        string.Create(CultureInfo.InvariantCulture, $"0.0.0.0:{server.Port}");

    private async Task WarmUpAsync(QuorateClient client)
    {
        await client.GetMap<string, string>(Name).SetAsync(Shared, "nobody", cancelled).ConfigureAwait(false);
        await client.GetGossip(Group).GetMap<string, string>(Name).PutAsync(Shared, "nobody", null, cancelled).ConfigureAwait(false);
    }

    /// <summary>Writes and reads of both maps at one member, side by side.</summary>
    private Task<(int Answered, int Asked)[]> ProbeAllAsync(QuorateClient client, int index)
    {
        string own = string.Create(CultureInfo.InvariantCulture, $"member {index + 1}'s client");
        var raft = client.GetMap<string, string>(Name);
        var gossip = client.GetGossip(Group).GetMap<string, string>(Name);
        return Task.WhenAll(
            ProbeAsync(stop => raft.SetAsync(Shared, own, stop)), ProbeAsync(stop => raft.GetAsync(Shared, stop)),
            ProbeAsync(stop => gossip.PutAsync(Shared, own, null, stop)), ProbeAsync(stop => gossip.SeeAsync(Shared, stop)));
    }

    /// <summary>One call after the other while the partition lasts. No answer within a second is none.</summary>
    private async Task<(int Answered, int Asked)> ProbeAsync(Func<CancellationToken, Task> call)
    {
        int answered = 0, asked = 0;
        var last = TimeSpan.FromSeconds(seconds) - TimeSpan.FromMilliseconds(Timeout + Pause);
        for (var all = Stopwatch.StartNew(); all.Elapsed < last; await Task.Delay(Pause, cancelled).ConfigureAwait(false))
        {
            asked++;
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
            timeout.CancelAfter(Timeout);
            try
            {
                await call(timeout.Token).ConfigureAwait(false);
                answered++;
            }
            catch (Exception none) when (none is QuorateException or OperationCanceledException && !cancelled.IsCancellationRequested)
            {
                // It is among those that were asked and not answered.
            }
        }
        return (answered, asked);
    }

    private static void ShowAnswers((int Answered, int Asked)[][] answers)
    {
        var table = new Table().Border(TableBorder.Rounded)
            .AddColumns("answered while member 3 is cut off", "member 1", "member 2", "member 3");
        string[] rows = ["raft map, writes", "raft map, reads", "gossip map, writes", "gossip map, reads"];
        for (int row = 0; row < rows.Length; row++)
            table.AddRow([rows[row], .. answers.Select(a =>
                string.Create(CultureInfo.InvariantCulture, $"{a[row].Answered} of {a[row].Asked}"))]);
        AnsiConsole.Write(table);
    }

    /// <summary>What stands in the entry that all of them wrote, as soon as the three members say the same.</summary>
    private async Task ShowAfterwardsAsync(QuorateClient[] clients)
    {
        for (var healing = Stopwatch.StartNew(); ; await Task.Delay(Pause, cancelled).ConfigureAwait(false))
        {
            string[] raft = await Task.WhenAll(clients.Select(RaftAsync)).ConfigureAwait(false);
            string[] gossip = await Task.WhenAll(clients.Select(GossipAsync)).ConfigureAwait(false);
            if (gossip.Distinct().Count() == 1 && raft.Distinct().Count() == 1)
            {
                Console.WriteLine("afterwards all three members show, as the last writer:");
                Console.WriteLine($"  raft map    {raft[0]}");
                Console.WriteLine($"  gossip map  {gossip[0]}");
                return;
            }
            if (healing.Elapsed.TotalSeconds > 60)
                throw new CommandException($"the members still disagree: {string.Join("; ", raft.Concat(gossip))}", 1);
        }
    }

    private async Task<string> RaftAsync(QuorateClient client) =>
        await client.GetMap<string, string>(Name).GetValueOrDefaultAsync(Shared, cancelled).ConfigureAwait(false) ?? "nobody";

    private async Task<string> GossipAsync(QuorateClient client)
    {
        var seen = await client.GetGossip(Group).GetMap<string, string>(Name).SeeAsync(Shared, cancelled).ConfigureAwait(false);
        return seen is null ? "nobody" : string.Join(" and ", seen.Values.Order(StringComparer.Ordinal));
    }
}
