using Quorate;

/// <summary>
/// Uses everything at once until it is told to stop. Before each step that counts it says what it tries, and afterwards what it was told:
/// so whoever reads it knows which outcomes are unknown.
/// </summary>
internal sealed partial class Mixed(QuorateClient quorate, string name, CancellationToken stop)
{
    private const int Permits = 2,
        MostItems = 100;

    public Task RunAsync() =>
        Task.WhenAll(
            Again(GuardAsync),
            Again(CountAsync),
            Again(AddAsync),
            Again(WorkAsync),
            Again(LeadAsync),
            Again(AppendAsync),
            Again(NumberAsync),
            Again(EnterAsync),
            Again(ReadOrWriteAsync)
        );

    /// <summary>What there is at the end.</summary>
    public async Task SumAsync()
    {
        var work = quorate.GetWorkQueue<string>("work");
        while (await work.CountAsync(stop) > 0)
            await WorkAsync(0);
        Say($"sum {await quorate.GetCounter("count").GetAsync(stop)}");
        await foreach (var entry in quorate.GetMap<string, long>("own").ReadAllAsync(stop))
            Say($"value {entry.Key} {entry.Value}");
        long last = await quorate.GetLog<string>("log").AppendAsync("end", stop);
        await foreach (var record in quorate.GetLog<string>("log").ReadAsync(1, stop))
        {
            Say($"record {record.Position} {record.Value}");
            if (record.Position == last)
                return;
        }
    }

    private async Task Again(Func<int, Task> step)
    {
        for (int i = 0; !stop.IsCancellationRequested; i++)
        {
            try
            {
                await step(i);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (QuorateException trouble)
            {
                Say($"trouble {step.Method.Name} {trouble.GetType().Name}");
                await Task.Delay(20, CancellationToken.None);
            }
        }
    }

    /// <summary>Reads and writes under a lock: a number that comes twice is a lost write, or two holders.</summary>
    private async Task GuardAsync(int i)
    {
        await using var grant = await quorate.GetLock("guard").AcquireAsync(stop);
        var map = quorate.GetMap<string, long>("guarded").FencedBy(grant.Fence);
        long next = await map.GetValueOrDefaultAsync("n", stop) + 1;
        await map.SetAsync("n", next, stop);
        Say($"guarded {next}");
    }

    private async Task CountAsync(int i)
    {
        Say("try-count");
        await quorate.GetCounter("count").IncrementAsync(CancellationToken.None);
        Say("count");
    }

    private async Task AddAsync(int i)
    {
        var work = quorate.GetWorkQueue<string>("work");
        if (await work.CountAsync(stop) > MostItems)
        {
            await Task.Delay(20, stop);
            return;
        }
        Say($"try-add {name}-{i}");
        await work.AddAsync($"{name}-{i}", CancellationToken.None);
        Say($"added {name}-{i}");
    }

    private async Task WorkAsync(int i)
    {
        await using var item = await quorate.GetWorkQueue<string>("work").TakeAsync(stop);
        Say($"try-do {item.Value}");
        await item.CompleteAsync(CancellationToken.None);
        Say($"done {item.Value}");
    }

    private async Task LeadAsync(int i)
    {
        await using var grant = await quorate.GetElection("lead", name).CampaignAsync(stop);
        await HoldAsync("led", grant);
    }

    private async Task EnterAsync(int i)
    {
        await using var grant = await quorate.GetSemaphore("room", Permits).AcquireAsync(stop);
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
        Say($"try-append {name}-{i}");
        long position = await quorate.GetLog<string>("log").AppendAsync($"{name}-{i}", CancellationToken.None);
        Say($"appended {position} {name}-{i}");
        await Task.Delay(5, CancellationToken.None);
    }

    private async Task NumberAsync(int i)
    {
        Say($"id {await quorate.GetIdGenerator("id").NextAsync(stop)}");
        await Task.Delay(5, CancellationToken.None);
    }

    /// <summary>Says from when until when it was sure to hold it.</summary>
    private async Task HoldAsync(string what, Grant grant)
    {
        long from = Clock.Micros(),
            last = from;
        while (last - from < 10_000 && !stop.IsCancellationRequested)
        {
            long asked = Clock.Micros();
            if (!grant.IsHeld)
                break;
            last = asked;
            await Task.Delay(1, CancellationToken.None);
        }
        Say($"{what} {from} {last}");
    }

    private static void Say(string line) => Console.WriteLine(line);
}
