using Quorate;

/// <summary>Fills a group with a number of megabytes, or counts how many of those entries are still there.</summary>
internal sealed class Bulk(QuorateClient quorate, string group, int megabytes)
{
    /// <summary>Gossip groups are recognized by their name, and get many small entries.</summary>
    private bool IsGossip => group == "gossip";

    private int ValueBytes => IsGossip ? 10_000 : 250_000;

    private int Entries => megabytes * 1_000_000 / ValueBytes;

    public Task FillAsync() =>
        ForEachAsync(
            async (key, value) =>
            {
                if (IsGossip)
                    await quorate.GetGossip(group).GetMap<string, string>("bulk").PutAsync(key, value);
                else
                    await quorate.GetGroup(group).GetMap<string, string>("bulk").SetAsync(key, value);
            }
        );

    public async Task CountAsync()
    {
        int missing = 0;
        await ForEachAsync(
            async (key, value) =>
            {
                string? found = IsGossip
                    ? (await quorate.GetGossip(group).GetMap<string, string>("bulk").SeeAsync(key))?.Newest
                    : (await quorate.GetGroup(group).GetMap<string, string>("bulk").GetAsync(key))?.Value;
                if (found != value)
                    Interlocked.Increment(ref missing);
            }
        );
        Console.WriteLine($"missing {missing} of {Entries}");
    }

    private Task ForEachAsync(Func<string, string, Task> action) =>
        Parallel.ForAsync(0, Entries, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (i, _) =>
            await action($"key{i}", new string((char)('a' + i % 26), ValueBytes))
        );
}
