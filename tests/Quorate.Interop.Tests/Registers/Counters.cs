using System.Collections.Concurrent;
using System.Globalization;

namespace Quorate.Interop.Tests.Registers;

/// <summary>Four counters, incremented by compare-and-set at any member while a test does its worst: an acknowledged increment is never lost and none counts twice.</summary>
internal sealed class Counters
{
    private readonly RegisterGroup _group;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentBag<(int Key, long Version, long Value)> _told = [];
    private readonly Task[] _workers;
    private readonly SemaphoreSlim _more = new(0);
    private int _unknown;

    public Counters(RegisterGroup group)
    {
        _group = group;
        _workers = [.. Enumerable.Range(0, 4).Select(w => Task.Run(() => CountAsync(new Random(w))))];
    }

    /// <summary>So many increments are acknowledged from now on: far more than may be under way.</summary>
    public async Task WaitForMoreAsync(int count)
    {
        while (_more.Wait(0)) { }
        for (int i = 0; i < count; i++)
            Assert.True(await _more.WaitAsync(TimeSpan.FromSeconds(30)), $"{i} of {count} increments are acknowledged, and no more come");
    }

    /// <summary>Ends the counting and looks at every one of these members.</summary>
    public async Task<string> JudgeAsync(params int[] members)
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_workers);
        Assert.True(_told.Count > 100, $"too few to say anything: {_told.Count}\n{_group.Words(members[0])}");
        foreach (var key in _told.GroupBy(t => t.Key))
        {
            Assert.Equal(key.Count(), key.Select(t => t.Version).Distinct().Count());
            Assert.Equal(key.Count(), key.Select(t => t.Value).Distinct().Count()); // two acknowledged increments never read the same value
            foreach (int member in members)
            {
                var (code, version, text) = await _group.SendAsync(HttpMethod.Get, member, "counter" + key.Key);
                Assert.Equal(200, code);
                Assert.True(
                    version >= key.Max(t => t.Version) && long.Parse(text, CultureInfo.InvariantCulture) >= key.Max(t => t.Value),
                    $"counter{key.Key} at {member}: {text}, version {version}"
                );
            }
        }
        return $"{_told.Count} increments acknowledged, {_unknown} unknown";
    }

    private async Task CountAsync(Random random)
    {
        while (!_stop.IsCancellationRequested)
        {
            int key = random.Next(4),
                member = random.Next(_group.Count) + 1;
            var (code, version, text) = await _group.SendAsync(HttpMethod.Get, member, "counter" + key);
            if (code is not (200 or 404))
                continue;
            long next = code == 404 ? 1 : long.Parse(text, CultureInfo.InvariantCulture) + 1;
            var written = await _group.SendAsync(
                HttpMethod.Put,
                member,
                "counter" + key,
                next.ToString(CultureInfo.InvariantCulture),
                version
            );
            if (written.Code == 200)
            {
                _told.Add((key, written.Version, next));
                _more.Release();
            }
            else if (written.Code is 0 or 504)
                Interlocked.Increment(ref _unknown);
        }
    }
}
