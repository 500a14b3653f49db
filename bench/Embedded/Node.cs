using System.Diagnostics;
using System.Globalization;

namespace Embedded;

/// <summary>One process with a member of a replicated dictionary. It generates the load while it is the leader.</summary>
internal abstract class Node
{
    protected static readonly string Value = new('v', 100);
    private const int Keys = 1024;
    private const int ReadsPerClockCheck = 100;

    protected abstract bool IsLeader { get; }

    /// <summary>Responds to each line of standard input with a number, or with an empty line if the request needs the leader.</summary>
    public void Serve()
    {
        while (Console.ReadLine() is { } request)
            Console.WriteLine(Respond(request.Split(' '))?.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Completes when the write is committed.</summary>
    protected abstract ValueTask PutAsync(int key);

    protected abstract ValueTask<string> ReadLinearizableAsync(int key);

    protected abstract ValueTask<string> ReadLocalAsync(int key);

    protected virtual ValueTask<string> ReadCachedAsync(int key) => ReadLocalAsync(key);

    /// <summary>Returns when a new key has been written, even if the cluster has no leader yet.</summary>
    protected virtual void Create(int key) => PutAsync(key).AsTask().GetAwaiter().GetResult();

    protected virtual bool IsLeaderChange(Exception error) => false;

    protected virtual void EndLoad() { }

    private double? Respond(string[] request)
    {
        if (request is not ["create", var key])
            return IsLeader ? Measure(request[0], TimeSpan.FromMilliseconds(int.Parse(request[1]))) : null;
        Create(Keys + int.Parse(key));
        return Environment.CpuUsage.TotalTime.TotalMilliseconds;
    }

    private double? Measure(string load, TimeSpan duration)
    {
        var result = load switch
        {
            "linearizable" => MeasureReadsAsync(ReadLinearizableAsync, duration),
            "local" => MeasureReadsAsync(ReadLocalAsync, duration),
            "cached" => MeasureReadsAsync(ReadCachedAsync, duration),
            _ => MeasureWritesAsync(int.Parse(load), duration),
        };
        try
        {
            return result.GetAwaiter().GetResult();
        }
        catch (Exception error) when (IsLeaderChange(error))
        {
            return null;
        }
        finally
        {
            EndLoad();
        }
    }

    private async Task<double> MeasureWritesAsync(int callers, TimeSpan duration)
    {
        var watch = Stopwatch.StartNew();
        int[] counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(CallAsync));
        return counts.Sum() / watch.Elapsed.TotalSeconds;

        async Task<int> CallAsync(int caller)
        {
            int count = 0;
            for (; count == 0 || watch.Elapsed < duration; count++)
                await PutAsync((caller + count * callers) % Keys);
            return count;
        }
    }

    private static async Task<double> MeasureReadsAsync(Func<int, ValueTask<string>> read, TimeSpan duration)
    {
        var watch = Stopwatch.StartNew();
        long count = 0;
        do
        {
            if ((await read(0)).Length != Value.Length)
                throw new InvalidOperationException("A read returned a wrong value.");
        } while (++count % ReadsPerClockCheck != 0 || watch.Elapsed < duration);
        return watch.Elapsed.TotalMicroseconds / count;
    }
}
