using Quorate;

/// <summary>
/// Uses all primitives concurrently until it is stopped. It prints a line before and after each relevant operation, so that the test knows
/// which outcomes are unknown.
/// </summary>
internal sealed partial class Mixed(QuorateClient quorate, string name, CancellationToken stop)
{
    private const int Permits = 2,
        MostItems = 100;

    /// <summary>The longest pause between two operations of one kind, in milliseconds.</summary>
    private static readonly int s_longestPause = int.Parse(Environment.GetEnvironmentVariable("WORKER_PAUSE_MS") ?? "0");

    public Task RunAsync() =>
        Task.WhenAll(
            RepeatAsync(GuardAsync),
            RepeatAsync(CountAsync),
            RepeatAsync(AddAsync),
            RepeatAsync(WorkAsync),
            RepeatAsync(LeadAsync),
            RepeatAsync(AppendAsync),
            RepeatAsync(NumberAsync),
            RepeatAsync(EnterAsync),
            RepeatAsync(ReadOrWriteAsync)
        );

    /// <summary>Drains the queue, and prints the final state.</summary>
    public async Task SumAsync()
    {
        var work = quorate.GetWorkQueue<string>("work");
        while (await work.CountAsync(stop) > 0)
            await WorkAsync(0);
        Print($"sum {await quorate.GetCounter("count").GetAsync(stop)}");
        await foreach (var entry in quorate.GetMap<string, long>("own").ReadAllAsync(stop))
            Print($"value {entry.Key} {entry.Value}");
        long last = await quorate.GetLog<string>("log").AppendAsync("end", stop);
        await foreach (var record in quorate.GetLog<string>("log").ReadAsync(1, stop))
        {
            Print($"record {record.Position} {record.Value}");
            if (record.Position == last)
                return;
        }
    }

    private async Task RepeatAsync(Func<int, Task> step)
    {
        for (int i = 0; !stop.IsCancellationRequested; i++)
        {
            try
            {
                await step(i);
                await Task.Delay(Random.Shared.Next(s_longestPause), stop);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (QuorateException trouble)
            {
                Print($"trouble {step.Method.Name} {trouble.GetType().Name}");
                await Task.Delay(20, CancellationToken.None);
            }
        }
    }

    /// <summary>Increments a number under a lock. A repeated number indicates a lost write or two holders.</summary>
    private async Task GuardAsync(int i)
    {
        await using var grant = await quorate.GetLock("guard").AcquireAsync(stop);
        var map = quorate.GetMap<string, long>("guarded").FencedBy(grant.Fence);
        long next = await map.GetValueOrDefaultAsync("n", stop) + 1;
        await map.SetAsync("n", next, stop);
        Print($"guarded {next}");
    }

    private async Task CountAsync(int i)
    {
        Print("try-count");
        await quorate.GetCounter("count").IncrementAsync(CancellationToken.None);
        Print("count");
    }

    private async Task AddAsync(int i)
    {
        var work = quorate.GetWorkQueue<string>("work");
        if (await work.CountAsync(stop) > MostItems)
        {
            await Task.Delay(20, stop);
            return;
        }
        Print($"try-add {name}-{i}");
        await work.AddAsync($"{name}-{i}", CancellationToken.None);
        Print($"added {name}-{i}");
    }

    private async Task WorkAsync(int i)
    {
        await using var item = await quorate.GetWorkQueue<string>("work").TakeAsync(stop);
        Print($"try-do {item.Value}");
        await item.CompleteAsync(CancellationToken.None);
        Print($"done {item.Value}");
    }

    private async Task LeadAsync(int i)
    {
        await using var grant = await quorate.GetElection("lead", name).CampaignAsync(stop);
        await HoldAsync("led", grant);
    }

    private async Task EnterAsync(int i)
    {
        await using var grant = await quorate.GetSemaphore("permits", Permits).AcquireAsync(stop);
        await HoldAsync("entered", grant);
    }

    private async Task ReadOrWriteAsync(int i)
    {
        var both = quorate.GetReaderWriterLock("page");
        await using var grant = i % 4 == 0 ? await both.AcquireWriteLockAsync(stop) : await both.AcquireReadLockAsync(stop);
        await HoldAsync(i % 4 == 0 ? "wrote" : "read", grant);
    }

    private async Task AppendAsync(int i)
    {
        Print($"try-append {name}-{i}");
        long position = await quorate.GetLog<string>("log").AppendAsync($"{name}-{i}", CancellationToken.None);
        Print($"appended {position} {name}-{i}");
        await Task.Delay(5, CancellationToken.None);
    }

    private async Task NumberAsync(int i)
    {
        Print($"id {await quorate.GetIdGenerator("id").NextAsync(stop)}");
        await Task.Delay(5, CancellationToken.None);
    }

    /// <summary>Holds a grant briefly, and prints the interval in which it was certainly held.</summary>
    private async Task HoldAsync(string what, Grant grant)
    {
        long from = Clock.Micros(),
            last = from;
        while (last - from < 10_000 && !stop.IsCancellationRequested)
        {
            long checkedAt = Clock.Micros();
            if (!grant.IsHeld)
                break;
            last = checkedAt;
            await Task.Delay(1, CancellationToken.None);
        }
        Print($"{what} {from} {last}");
    }

    private static void Print(string line) => Console.WriteLine(line);
}
