using System.Diagnostics;

namespace Quorate.TestKit.Application;

/// <summary>Runs the commands that use this process's copy of <see cref="Registers"/>.</summary>
internal sealed class MachineCommands(QuorateClient client)
{
    private const int Keys = 4;
    private readonly Lazy<Task<QuorateStateMachine<Registers>>> _copy = new(() => client.OpenStateMachineAsync<Registers>(Registers.Name));
    private long _lastId = (long)Environment.ProcessId << 32;

    public async Task RunAsync(string[] command)
    {
        var copy = await _copy.Value;
        await (
            command switch
            {
                ["open"] => Task.CompletedTask,
                ["write"] => copy.ExecuteAsync(new Swap(0, 1)),
                ["checkpoint"] => copy.CheckpointAsync(),
                ["count"] => PrintCountsAsync(copy),
                _ => throw new ArgumentException("There is no such command.", nameof(command)),
            }
        );
    }

    /// <summary>Runs a writer and a reader for each key until one of them fails unexpectedly, and prints their history.</summary>
    public async Task LoadAsync(bool readsLocally)
    {
        var copy = await _copy.Value;
        var keys = Enumerable.Range(0, Keys);
        await await Task.WhenAny([
            .. keys.Select(key => RepeatAsync("swap", key, id => copy.ExecuteAsync(new Swap(key, id)))),
            .. keys.Select(key =>
                RepeatAsync("read", key, async _ => readsLocally ? copy.QueryLocal(r => r[key]) : await copy.QueryAsync(r => r[key]))
            ),
        ]);
    }

    private static async Task PrintCountsAsync(QuorateStateMachine<Registers> copy) =>
        Print(await copy.QueryAsync(static state => $"{state.Blobs} blobs, {state[0].Writes} writes"));

    private static void Print(string text) => new Announcement(text).Print();

    /// <summary>The timestamps come from a clock that all processes share. A call without a second line has an unknown outcome.</summary>
    private async Task RepeatAsync(string kind, int key, Func<long, Task<Register>> call)
    {
        while (true)
        {
            await Task.Delay(Random.Shared.Next(80));
            long id = Interlocked.Increment(ref _lastId);
            Print($"{kind} {id} {Stopwatch.GetTimestamp()} {key}");
            try
            {
                var (value, writes) = await call(id);
                Print($"after {kind} {id} {Stopwatch.GetTimestamp()} {value} {writes}");
            }
            catch (QuorateUnavailableException)
            {
                Print($"refused {id}");
            }
            catch (QuorateOutcomeUnknownException)
            {
                Print("unknown");
            }
        }
    }
}
