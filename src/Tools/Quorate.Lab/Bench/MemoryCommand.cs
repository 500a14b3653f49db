using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench memory</c>, which fills a map and reports each member's memory use.</summary>
internal static class MemoryCommand
{
    private const int Clients = 8;
    private const int Callers = 64;

    public static Command Create()
    {
        var entries = Flag.WithDefault("--entries", "N", 1_000_000, "Number of map entries");
        var size = Flag.WithDefault("--size", "BYTES", 100, "Size of each value in bytes");
        var json = Flag.Switch("--json", "Print one line of JSON instead of a table");
        var command = new Command("memory", "Measure the memory use of a large map. Uses a temporary three-member cluster.")
        {
            entries,
            size,
            json,
        };
        command.SetAction(parsed =>
            Interrupt.Run(async cancelled =>
            {
                int count = parsed.GetPositive(entries);
                int bytes = parsed.GetInRange(size, 0, Limits.MaxEntryBytes / 2);
                await using var members = new LocalBenchCluster("raft");
                await Failover.WaitUntilAllServeAsync(members.Servers, 0, cancelled);
                long[] empty = Each(members, process => process.WorkingSet64);
                await FillAsync(members.Servers, count, bytes, cancelled);
                long[] full = Each(members, process => process.WorkingSet64);
                long[] most = Each(members, process => process.PeakWorkingSet64);
                if (parsed.GetValue(json))
                    Console.WriteLine(
                        JsonSerializer.Serialize(
                            new
                            {
                                entries = count,
                                size = bytes,
                                empty,
                                full,
                                most,
                            }
                        )
                    );
                else
                    for (int i = 0; i < full.Length; i++)
                        Console.WriteLine(Line(i + 1, empty[i], full[i], most[i]));
                return 0;
            })
        );
        return command;
    }

    private static string Line(int member, long empty, long full, long max) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"member {member}: {full / 1e6:0} MB resident, {max / 1e6:0} peak; {empty / 1e6:0} when empty"
        );

    private static long[] Each(LocalBenchCluster members, Func<Process, long> figure) =>
        [
            .. Enumerable
                .Range(0, members.Servers.Count)
                .Select(i =>
                {
                    var process = members.ProcessOf(i);
                    process.Refresh();
                    return figure(process);
                }),
        ];

    private static async Task FillAsync(IReadOnlyList<Address> servers, int entries, int size, CancellationToken cancelled)
    {
        byte[] value = new byte[size];
        await using var clients = new BenchClients(Clients, _ => string.Join(',', servers));
        int next = -1;
        await Task.WhenAll(
            Enumerable
                .Range(0, Clients * Callers)
                .Select(caller =>
                    Task.Run(
                        async () =>
                        {
                            var map = clients[caller % Clients].GetMap<int, byte[]>("memory");
                            for (int key = Interlocked.Increment(ref next); key < entries; key = Interlocked.Increment(ref next))
                                await map.SetAsync(key, value, cancelled);
                        },
                        cancelled
                    )
                )
        );
    }
}
