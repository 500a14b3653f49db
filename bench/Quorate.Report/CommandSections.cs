using System.Text.Json;
using System.Text.Json.Nodes;

namespace Quorate.Report;

/// <summary>Writes the sections that a <c>quorate bench</c> command measures on its own temporary cluster.</summary>
internal static class CommandSections
{
    public static async Task ClientAsync(Run run)
    {
        string json = await RunAsync(run, "The .NET client", $"client --dev --seconds {run.Size(5, 0.2)} --json",
            "The load has 30 clients with 16 callers each, on a cluster that starts cold.");
        run.Page.Table("workload", "result");
        foreach (var (name, value) in JsonSerializer.Deserialize<Dictionary<string, double>>(json)!)
        {
            string unit = !name.EndsWith("median", StringComparison.Ordinal) ? "per second"
                : name.Contains("followers", StringComparison.Ordinal) ? "ms" : "µs";
            run.Page.Row(name, $"{Page.Number(value)} {unit}");
        }
    }

    public static async Task MemoryAsync(Run run)
    {
        var result = JsonNode.Parse(await RunAsync(run, "Memory", $"memory --entries {run.Size(1_000_000, 2000)} --json",
            "The command fills a map with 100-byte entries. The ranges are over the three members."))!;
        run.Page.Table("state", "resident memory per member, MB");
        foreach (var (title, key) in new[] { ("empty", "empty"), ("filled", "full"), ("peak", "most") })
            run.Page.Row(title, Page.Spread(result[key]!.AsArray().Select(static bytes => (double)bytes! / 1e6)));
    }

    public static async Task ImportAsync(Run run)
    {
        string lines = await RunAsync(run, "Import from ZooKeeper", $"import --nodes {run.Size(1_000_000, 1000)} --json",
            "Three Quorate members import a ZooKeeper snapshot, and then three ZooKeeper servers start on the same files.");
        run.Page.Table("system", "first write, s", "a write on every server, s", "peak memory per server, MB");
        foreach (var result in lines.Split('\n').Select(static line => JsonNode.Parse(line)!))
            run.Page.Row((string)result["system"]!, Page.Number((double)result["firstWriteSeconds"]!),
                Page.Number((double)result["allServersSeconds"]!), Page.Number((double)result["peakBytes"]! / 1e6));
    }

    public static Task BackupAsync(Run run) => QuoteAsync(run, "Backup and restore",
        run.Size("backup", "backup --entries 2000 --partitions 1 --seconds 2"),
        "The command fills a map, takes a backup under a write load, and restores the file.");

    public static Task GroupsAsync(Run run) => QuoteAsync(run, "Groups", run.Size("groups", "groups --only kills"),
        "The command compares groups with different protocols and numbers of partitions.");

    public static Task MembersAsync(Run run) => QuoteAsync(run, "Membership", $"members --clients {run.Size(200, 3)}",
        "Each client watches the membership list while a member is killed.");

    public static Task MessagesAsync(Run run) => QuoteAsync(run, "Messages", run.Size("messages", "messages --clients 3 --messages 20"),
        "One publisher sends messages to all subscribers of a topic.");

    private static async Task QuoteAsync(Run run, string title, string arguments, string description) =>
        run.Page.Text($"```text\n{await RunAsync(run, title, arguments, description)}\n```");

    private static Task<string> RunAsync(Run run, string title, string arguments, string description)
    {
        run.Page.Section(title, $"    ./quorate bench {arguments}\n\n{description}\nThe figures come from one run of the command.");
        return Shell.OutputAsync([run.Command, "bench", .. arguments.Split(' ')], run.Cancelled);
    }
}
