namespace Quorate.Analyzers.Tests;

public class NestedLockTests
{
    [Theory]
    [InlineData("206", "await using var a = await rw.AcquireReadLockAsync(); await using var b = await rw.AcquireWriteLockAsync();")]
    [InlineData("207", "await using var a = await mutex.AcquireAsync(); a.Lost.WaitHandle.WaitOne(); Use(await mutex.AcquireAsync());")]
    [InlineData("207", "await using var a = await rw.AcquireReadLockAsync(); await using var b = await rw.AcquireReadLockAsync();")]
    [InlineData("206", "await election.RunAsync(async (_, ct) => Use(await election.CampaignAsync(ct).ConfigureAwait(false)));")]
    [InlineData("206", "await mutex.RunAsync(Run); async Task Run(Grant g, CancellationToken ct) => Use(await mutex.AcquireAsync(ct));")]
    [InlineData(
        "206",
        """var l = quorate.GetLock("a"); await using (await l.AcquireAsync()) Use(await quorate.GetLock("a").AcquireAsync());"""
    )]
    [InlineData(
        "206",
        """
            class A { QuorateLock L => quorate.GetLock("a");
            async Task B() { await using (await L.AcquireAsync()) Use(await L.AcquireAsync()); } }
            """
    )]
    [InlineData("207", "await using var a = await mutex.AcquireAsync(); if (!a.IsHeld) Use(await mutex.AcquireAsync());")]
    [InlineData("207", "await using var a = await mutex.TryAcquireAsync(timeout); if (a is null) Use(await mutex.AcquireAsync());")]
    [InlineData("", "await using (await mutex.AcquireAsync()) { } Use(await mutex.AcquireAsync());")]
    [InlineData("", "await using var a = await mutex.AcquireAsync(); await a.DisposeAsync(); Use(await mutex.AcquireAsync());")]
    [InlineData("", "await using var a = await mutex.AcquireAsync(); Use(mutex.AcquireAsync());")]
    [InlineData("", "await using var a = await mutex.AcquireAsync(); Use(async () => await mutex.AcquireAsync());")]
    [InlineData("", "await using var a = await rw.AcquireWriteLockAsync(); await using var b = await rw.DowngradeAsync(a);")]
    [InlineData(
        "",
        """var l = mutex; await using var a = await l.AcquireAsync(); l = quorate.GetLock("b"); Use(await l.AcquireAsync());"""
    )]
    [InlineData(
        "",
        """
            await using var a = await Next().AcquireAsync();
            Use(await Next().AcquireAsync()); QuorateLock Next() => quorate.GetLock($"{Guid.NewGuid()}");
            """
    )]
    public Task Waiting_for_a_held_lock_is_reported(string rules, string code) => Snippet.AssertAsync(rules, code);

    [Theory]
    [InlineData("206", "Use(await Of(n).AcquireAsync());")]
    [InlineData("207", "if (flag) Use(await Of(n).AcquireAsync());")]
    [InlineData("", "Use(await Of(n + 1).AcquireAsync());")]
    [InlineData("", "await Outer(n + 1);")]
    public Task Calls_are_followed_with_their_arguments(string rules, string code) =>
        Snippet.AssertAsync(
            rules,
            "class A { QuorateLock Of(int id) => quorate.GetLock($\"a{id}\"); "
                + $"Task Outer(int id) => Of(id).RunAsync((_, ct) => Inner(id, ct)); async Task Inner(int n, CancellationToken ct) {{ {code} }} }}"
        );
}
