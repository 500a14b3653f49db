using System.Diagnostics;
using DotNext.Net.Cluster.Consensus.Raft;

namespace StateMachines;

/// <summary>One process with a member and a copy of a dictionary. It generates the load while it is the leader.</summary>
internal abstract class Node
{
    private const int Keys = 1024;
    private const int Queries = 1_000_000;
    private static readonly TimeSpan s_turn = TimeSpan.FromSeconds(0.5);
    private static readonly string s_value = new('v', 100);

    protected abstract bool IsLeader { get; }

    /// <summary>Responds to each line of standard input with a measurement, or with an empty line if this is not the leader.</summary>
    public static async Task RunAsync(string system, int index, int[] ports, string directory)
    {
        var node = await (
            system switch
            {
                "quorate" => QuorateNode.StartAsync(index, ports, directory),
                "dotnext" => DotNextNode.StartAsync(index, ports, directory, isTuned: false),
                "dotnext-tuned" => DotNextNode.StartAsync(index, ports, directory, isTuned: true),
                _ => throw new ArgumentException("The systems are quorate, dotnext and dotnext-tuned.", nameof(system)),
            }
        );
        await Task.Factory.StartNew(node.Serve, TaskCreationOptions.LongRunning);
    }

    /// <summary>Completes when the command is committed, and this process has applied it.</summary>
    protected abstract ValueTask PutAsync(int key, string value);

    /// <summary>Reads the key 0 from the copy in this process.</summary>
    protected abstract string Query();

    private void Serve()
    {
        while (Console.ReadLine() is { } request)
            Console.WriteLine(IsLeader ? Measure(request) : null);
    }

    private double? Measure(string request)
    {
        try
        {
            return request == "query" ? MeasureQueries() : MeasureCommands(int.Parse(request));
        }
        catch (NotLeaderException)
        {
            Console.Error.WriteLine("The leader has changed, so the measurement is repeated.");
            return null;
        }
    }

    private double MeasureCommands(int callers)
    {
        var watch = Stopwatch.StartNew();
        var counts = Task.WhenAll(Enumerable.Range(0, callers).Select(CallAsync));
        return counts.GetAwaiter().GetResult().Sum() / watch.Elapsed.TotalSeconds;

        async Task<int> CallAsync(int caller)
        {
            int count = 0;
            for (; watch.Elapsed < s_turn; count++)
                await PutAsync((caller + count * callers) % Keys, s_value);
            return count;
        }
    }

    private double MeasureQueries()
    {
        var watch = Stopwatch.StartNew();
        for (int i = 0; i < Queries; i++)
            if (Query().Length != s_value.Length)
                throw new InvalidOperationException("The copy has a wrong value.");
        return watch.Elapsed.TotalNanoseconds / Queries;
    }
}
