using StateMachines;

// Runs three processes for each system, and switches the load between the systems, because a machine's speed drifts.
const int Rounds = 7;
const int WarmUpRounds = 14; // Quorate has much more code for the JIT compiler than dotNext

if (args is ["node", var system, var index, var ports, var directory])
{
    await Node.RunAsync(system, int.Parse(index), Array.ConvertAll(ports.Split(','), int.Parse), directory);
    return;
}

string[] systems = args.Length > 0 ? args : ["quorate", "dotnext", "dotnext-tuned"];
(string Title, string Request)[] rows =
[
    ("commands per second, 1 caller", "1"),
    ("commands per second, 16 callers", "16"),
    ("commands per second, 256 callers", "256"),
    ("local query, ns", "query"),
];
var clusters = new List<Cluster>();
var results = new List<(string Title, Cluster Cluster, double Value)>();
try
{
    foreach (string name in systems)
    {
        clusters.Add(new Cluster(name));
        await clusters[^1].MeasureAsync("16");
    }
    for (int round = -WarmUpRounds; round < Rounds; round++)
        foreach (var (title, request) in rows)
        foreach (var cluster in clusters)
        {
            double value = await cluster.MeasureAsync(request);
            if (round >= 0)
                results.Add((title, cluster, value));
        }
}
finally
{
    clusters.ForEach(static cluster => cluster.Dispose());
}

Console.WriteLine($"| median (range) of {Rounds} rounds | {string.Join(" | ", systems)} |");
Console.WriteLine($"|---|{string.Concat(systems.Select(static _ => "---:|"))}");
foreach (var row in results.GroupBy(static result => result.Title))
    Console.WriteLine($"| {row.Key} | {string.Join(" | ", row.GroupBy(static r => r.Cluster, static r => r.Value).Select(Summarize))} |");

static string Summarize(IEnumerable<double> values)
{
    double[] sorted = [.. values.Order()];
    return $"{sorted[sorted.Length / 2]:N0} ({sorted[0]:N0}–{sorted[^1]:N0})";
}
