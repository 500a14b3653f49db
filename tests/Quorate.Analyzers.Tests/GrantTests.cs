namespace Quorate.Analyzers.Tests;

public class GrantTests
{
    [Theory]
    [InlineData("201", "await using var g = await semaphore.TryAcquireAsync(timeout).ConfigureAwait(false);")]
    [InlineData("201", "await using var g = (await rw.TryAcquireReadLockAsync(timeout)).ConfigureAwait(false);")]
    [InlineData("201", "var g = await rw.TryAcquireWriteLockAsync(timeout); await using (g) await WorkAsync();")]
    [InlineData("202", "await using var g = await mutex.TryAcquireAsync(timeout); Use(map.FencedBy(g));")]
    [InlineData("203", "using var g = election.CampaignAsync();")]
    [InlineData("203", "_ = rw.AcquireWriteLockAsync();")]
    [InlineData("203", "semaphore.AcquireAsync().ConfigureAwait(false);")]
    [InlineData("204", "var g = await election.CampaignAsync();")]
    [InlineData("204", "mutex.AcquireAsync().GetAwaiter().GetResult();")]
    [InlineData("204", "if (await mutex.TryAcquireAsync(timeout) != null) await WorkAsync();")]
    [InlineData("204", "if (await mutex.TryAcquireAsync(timeout) is not { } g) return;")]
    [InlineData("204", "var g = await mutex.TryAcquireAsync(timeout); if (g is null) return;")]
    [InlineData("205", "var item = await queue.TakeAsync(); Use(item.Value);")]
    [InlineData("205", "var term = await election.CampaignAsync(); while (term.IsHeld) await WorkAsync();")]
    [InlineData("", "await using var g = await mutex.TryAcquireAsync(Timeout.InfiniteTimeSpan);")]
    [InlineData("", "await using var g = await mutex.TryAcquireAsync(timeout); if (g?.IsHeld != true) return;")]
    [InlineData("", "await using var g = await mutex.TryAcquireAsync(timeout); Use(g);")]
    [InlineData("", "await using var g = await mutex.TryAcquireAsync(timeout) ?? await mutex.AcquireAsync();")]
    [InlineData("", "await using var g = (await mutex.TryAcquireAsync(timeout) ?? throw new Exception()).ConfigureAwait(false);")]
    [InlineData("", "await using (await mutex.TryAcquireAsync(timeout)) { }")]
    [InlineData("", "if (await mutex.TryAcquireAsync(timeout) is { } g) await using (g) await WorkAsync();")]
    [InlineData("", "Grant g; while ((g = await mutex.TryAcquireAsync(timeout)) is null) { } await g.DisposeAsync();")]
    [InlineData("", "var task = mutex.AcquireAsync(); await using var g = await task;")]
    [InlineData("", "var g = await mutex.AcquireAsync(); await using var given = g.ConfigureAwait(false);")]
    [InlineData("", "var item = await queue.TakeAsync(); await item.CompleteAsync();")]
    [InlineData("", "async Task<Grant> Get() => await mutex.AcquireAsync();")]
    public Task A_grant_must_be_awaited_checked_and_disposed(string rules, string code) =>
        Snippet.AssertAsync(rules, code + " await WorkAsync();");

    [Theory]
    [InlineData("", "Throws(async () => await mutex.AcquireAsync());")]
    [InlineData("", "try { await mutex.AcquireAsync(); throw new Exception(); } catch (QuorateException e) { Use(e); }")]
    [InlineData("", "Use(await mutex.TryAcquireAsync(timeout) is null);")]
    [InlineData("", "if (await mutex.TryAcquireAsync(timeout) is not null) throw new Exception();")]
    [InlineData("", "await mutex.Received().AcquireAsync();")]
    public Task Tests_that_expect_no_grant_are_not_reported(string rules, string code) => Snippet.AssertAsync(rules, code);

    [Theory]
    [InlineData("208", "await election.RunAsync(Lead); Task Lead(Leadership term, CancellationToken ct) => WorkAsync();")]
    [InlineData("208", "await queue.RunAsync(1, async (item, _) => await counter.AddAsync(item.Value));")]
    [InlineData("", """await mutex.RunAsync((g, _) => map.FencedBy(g).SetAsync("a", 1));""")]
    [InlineData("", "await mutex.RunAsync((_, _) => Task.FromResult(1));")]
    public Task A_callback_must_be_able_to_notice_a_loss(string rules, string code) => Snippet.AssertAsync(rules, code);
}
