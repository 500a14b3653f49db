namespace Quorate.Analyzers.Tests;

public class WriteTests
{
    [Theory]
    [InlineData("403", """var q = quorate.GetWorkQueue<int>("q", new() { MaxAttempts = 1 }); await q.AddAsync(1); await q.AddAsync(2);""")]
    [InlineData("", """var q = quorate.GetWorkQueue<int>("q", new() { MaxAttempts = 1 }); await q.AddAsync(1); Use(q);""")]
    [InlineData("", """await quorate.GetWorkQueue<int>("q").AddAsync(1);""")]
    [InlineData("404", """if (await map.TryAddAsync("a", 1, timeout) is null) return; try { } finally { await map.RemoveAsync("a"); }""")]
    [InlineData("", """if (await map.TryAddAsync("a", 1) is not null) await map.RemoveAsync("a");""")]
    [InlineData("", """if (await map.TryAddAsync("a", 1, timeout) is not null) await map.RemoveAsync("b");""")]
    [InlineData("", """if (await map.TryAddAsync("a", 1, timeout) is { } version) _ = await map.TryRemoveAsync("a", version);""")]
    [InlineData("401", "await counter.CompareAndSetAsync(1, 2).ConfigureAwait(false);")]
    [InlineData("402", """if (!await map.ContainsKeyAsync("a")) await map.SetAsync("a", 1);""")]
    [InlineData("402", "long n = await counter.GetAsync(); await counter.SetAsync(n + 1);")]
    [InlineData("", """_ = await map.TryUpdateAsync("a", 1, 1);""")]
    [InlineData("", """await map.SetAsync("b", await map.GetValueOrDefaultAsync("a"));""")]
    [InlineData("", "await mutex.RunAsync(async (_, ct) => await counter.SetAsync(await counter.GetAsync(ct) + 1));")]
    public Task A_write_that_can_be_lost_is_a_suggestion(string rules, string code) => Snippet.AssertAsync(rules, code);

    [Theory]
    [InlineData("401", """await map.RemoveTimeToLiveAsync("a");""")]
    [InlineData("402", """if (await map.GetValueOrDefaultAsync("a") == 7) Use(await map.RemoveTimeToLiveAsync("a"));""")]
    [InlineData("402", """if (await map.GetValueOrDefaultAsync("a") == 7) await map.ExpireAfterAsync("a", timeout);""")]
    [InlineData("402", """if (await map.GetValueOrDefaultAsync("a") == 7) await map.RemoveAsync("a");""")]
    [InlineData("", """if (await map.ContainsKeyAsync("a")) await map.RemoveAsync("a");""")]
    [InlineData("", """if (await map.GetValueOrDefaultAsync("a") == 7) await map.RemoveAsync("b");""")]
    [InlineData("", """Use(await map.RemoveTimeToLiveAsync("a"));""")]
    public Task An_entry_can_expire_or_change_its_owner_after_a_check(string rules, string code) => Snippet.AssertAsync(rules, code);

    [Theory]
    [InlineData("209", """Use(quorate.GetCounter("c" + (1, 2).GetHashCode()));""")]
    [InlineData("209", """await map.SetAsync("k" + "a".GetHashCode(), 1);""")]
    [InlineData("", """await map.SetAsync("k", "a".GetHashCode());""")]
    public Task A_write_must_reach_the_same_entry_in_each_process(string rules, string code) => Snippet.AssertAsync(rules, code);
}
