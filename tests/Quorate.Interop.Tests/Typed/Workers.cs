using System.Globalization;

namespace Quorate.Interop.Tests.Typed;

/// <summary>An interval of the machine's monotonic clock in which a process certainly held a lock.</summary>
internal sealed record Held(long Token, long From, long Until, bool WasLost);

/// <summary>Starts client processes (Worker/Program.cs), and parses their output.</summary>
internal static class Workers
{
    /// <summary>Makes the tasks "mixed" and "fenced" pause between operations, except in ./test --full.</summary>
    private static readonly ChildOptions s_paced = new() { Environment = [("WORKER_PAUSE_MS", Amounts.Full ? "0" : "150")] };

    public static void OneAtATime(List<Held> grants, int atLeast)
    {
        Assert.True(grants.Count >= atLeast, $"only {grants.Count} grants were seen");
        var inOrder = grants.OrderBy(g => g.Token).ToList();
        for (int i = 1; i < inOrder.Count; i++)
        {
            Assert.True(inOrder[i - 1].Token < inOrder[i].Token, "A token was issued twice.");
            Assert.True(inOrder[i - 1].Until < inOrder[i].From, $"{inOrder[i - 1]} still held the lock when {inOrder[i]} got it");
        }
    }

    /// <summary>Gets the path of the worker's assembly.</summary>
    public static string Program { get; } = Path.Combine(AppContext.BaseDirectory, "worker", "Quorate.Worker.dll");

    /// <summary>Starts a worker. Worker/Program.cs lists the tasks and their arguments.</summary>
    public static ChildProcess Start(string connection, string task, object argument) =>
        ChildProcess.Start(["dotnet", Program, connection, task, $"{argument}"], s_paced);

    public static List<long> Grants(ChildProcess worker) =>
        [.. Lines(worker, "got").Select(line => long.Parse(line[1], CultureInfo.InvariantCulture))];

    public static List<Held> Ends(ChildProcess worker) =>
        [
            .. Lines(worker, "held")
                .Select(line => new Held(
                    long.Parse(line[1], CultureInfo.InvariantCulture),
                    long.Parse(line[2], CultureInfo.InvariantCulture),
                    long.Parse(line[3], CultureInfo.InvariantCulture),
                    line[4] == "lost"
                )),
        ];

    /// <summary>Returns the words of each complete line that starts with the specified word.</summary>
    public static IEnumerable<string[]> Lines(ChildProcess worker, string word)
    {
        string text = worker.Output;
        return text[..(text.LastIndexOf('\n') + 1)].Split('\n').Select(line => line.Split(' ')).Where(line => line[0] == word);
    }
}
