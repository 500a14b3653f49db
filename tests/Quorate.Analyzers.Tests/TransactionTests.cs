namespace Quorate.Analyzers.Tests;

public class TransactionTests
{
    [Theory]
    [InlineData("101", """if (await map.CountAsync() < 10) tx.Set(map, "a", 1);""")]
    [InlineData("101", """var old = await map.GetAsync("a").ConfigureAwait(false); int n = old.Value; n++; tx.Set(map, "a", n);""")]
    [InlineData("101", """if (await map.ContainsKeyAsync("a")) return; tx.Set(map, "a", 1);""")]
    [InlineData("101", """tx.SetPermanent(map, "a", await map.GetValueOrDefaultAsync("a", 5) + 1);""")]
    [InlineData("101", """if (await map.WithTimeout(timeout).GetAsync($"a{runs}") is { } e) tx.Set(map, $"a{runs}", e.Value);""")]
    [InlineData("101", """if (await quorate.GetCounter("c").GetAsync() < 10) tx.Add(quorate.GetCounter("c"), 1);""")]
    [InlineData("103", """tx.Set(map, "a", await other.GetValueOrDefaultAsync("a"));""")]
    [InlineData("103", """tx.Set(map, "a", await map.GetValueOrDefaultAsync("template"));""")]
    [InlineData("103", """Use(await map.GetAsync("a")); tx.Set(map, "a", 1);""")]
    [InlineData("103", """int n = await map.GetValueOrDefaultAsync("a"); n = 1; tx.Set(map, "a", n);""")]
    [InlineData("103", """await tx.GetAsync(counter); tx.Add(counter, 1); if (await map.CountAsync() < 10) tx.Set(map, "a", 1);""")]
    [InlineData("103", """Use(tx); if (await map.CountAsync() < 10) tx.Set(map, "a", 1);""")]
    [InlineData("103", "if (await queue.CountAsync() < 1000) tx.Add(queue, 1);")]
    [InlineData("102", """var a = await tx.GetAsync(map, "a"); await map.SetAsync("a", a.Value - 10);""")]
    [InlineData("102", """var a = await tx.GetAsync(map, "a"); if (a.Value < 10) return; await map.SetAsync("a", a.Value - 10);""")]
    [InlineData("102", "await tx.GetAsync(counter); await quorate.TransactAsync(async (inner, _) => inner.Add(counter, 1));")]
    [InlineData("103", """var a = await tx.GetAsync(map, "a"); if (runs++ == 0) await map.SetAsync("a", a.Value + 1);""")]
    [InlineData("104", "await tx.GetAsync(counter); Use(quorate.TransactAsync(async (rival, _) => rival.Add(counter, 1)));")]
    [InlineData("103", """await map.SetAsync("a", 1); await tx.GetAsync(map, "a");""")]
    [InlineData("103", """await tx.GetAsync(map, "a"); await map.SetAsync("b", 1);""")]
    [InlineData("", """tx.Set(map.WithTimeout(timeout), map.Name, (int)await quorate.GetIdGenerator("i").NextAsync());""")]
    [InlineData("104", "await jobs.EnqueueAsync(new Letter(), timeout, ct);")]
    [InlineData("104", """Use(await jobs.TryEnqueueAsync("a", new Letter()));""")]
    [InlineData("104", """Use(await jobs.CancelAsync("a"));""")]
    [InlineData("", "Use(await jobs.CancelAsync(tx, await jobs.EnqueueAsync(tx, new Letter())));")]
    public Task A_call_in_a_callback_is_a_warning_only_if_it_cannot_be_correct(string rules, string code) =>
        Snippet.AssertAsync(rules, $"int runs = 0; await quorate.TransactAsync(async (tx, ct) => {{ {code} }});");

    [Theory]
    [InlineData(
        "101",
        "class A { async Task Run(QuorateTransaction tx, CancellationToken ct) => tx.Add(counter, await counter.GetAsync()); }"
    )]
    [InlineData("103", "await quorate.TransactAsync(Run); Task Run(QuorateTransaction tx, CancellationToken ct) => queue.AddAsync(1);")]
    [InlineData("103", "await quorate.TransactAsync((tx, ct) => Add()); Task Add() => flag ? Add() : queue.AddAsync(1);")]
    [InlineData(
        "104",
        "await quorate.TransactAsync((tx, ct) => Add()); Task Add() => quorate.TransactAsync(async (t, _) => t.Add(queue, 1));"
    )]
    [InlineData(
        "103",
        """
            await using var g = await mutex.AcquireAsync();
            await quorate.TransactAsync(async (tx, ct) => tx.Add(counter, await counter.GetAsync()));
            """
    )]
    public Task Methods_and_local_functions_are_checked(string rules, string code) => Snippet.AssertAsync(rules, code);
}
