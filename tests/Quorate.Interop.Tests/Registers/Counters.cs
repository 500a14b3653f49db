using System.Collections.Concurrent;
using System.Globalization;

namespace Quorate.Interop.Tests.Registers;

/// <summary>
/// Increments four counters by compare-and-set at random members while a test injects faults. No acknowledged increment may be lost or
/// counted twice.
/// </summary>
internal sealed class Counters
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(Amounts.Full ? 0 : 25);

    private readonly RegisterGroup _group;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentBag<(int Key, long Version, long Value)> _acknowledged = [];
    private readonly Task[] _workers;
    private readonly SemaphoreSlim _more = new(0);
    private int _unknown;

    public Counters(RegisterGroup group)
    {
        _group = group;
        _workers = [.. Enumerable.Range(0, 4).Select(w => Task.Run(() => CountAsync(new Random(w))))];
    }

    /// <summary>Waits for further acknowledged increments. The count should far exceed the number in flight.</summary>
    public async Task WaitForMoreAsync(int count)
    {
        while (_more.Wait(0)) { }
        for (int i = 0; i < count; i++)
            Assert.True(await _more.WaitAsync(TimeSpan.FromSeconds(30)), $"{i} of {count} increments are acknowledged, and no more come");
    }

    /// <summary>Stops incrementing, and checks the counters at each of the members.</summary>
    public async Task<string> JudgeAsync(params int[] members)
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_workers);
        Assert.True(_acknowledged.Count > 100, $"Too few increments were acknowledged: {_acknowledged.Count}\n{_group.LogOf(members[0])}");
        foreach (var key in _acknowledged.GroupBy(t => t.Key))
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
        return $"{_acknowledged.Count} increments acknowledged, {_unknown} unknown";
    }

    private async Task CountAsync(Random random)
    {
        while (!_stop.IsCancellationRequested)
        {
            await Task.Delay(s_pause);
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
                _acknowledged.Add((key, written.Version, next));
                _more.Release();
            }
            else if (written.Code is 0 or 504)
                Interlocked.Increment(ref _unknown);
        }
    }
}
