using Quorate.Contract.Tests.Support;

namespace Quorate.Upgrade.Tests;

/// <summary>Runs the current client against a member that lacks its newer operations.</summary>
public sealed class OlderMemberTests
{
    [Theory, NamedRelease("0.1.1"), Trait("Tier", "Full")]
    public async Task Newer_operations_work_or_ask_for_an_upgrade_and_the_session_continues(string release)
    {
        using var cluster = ProcessCluster.Start(
            1,
            new ClusterOptions { Program = EarlierRelease.Named(release).Command, Settings = ["maxSessionTimeout=2min"] }
        );
        await using var client = cluster.Connect();
        var p = new PrimitiveSet(client);
        await using var leadership = await p.Election.CampaignAsync();
        await p.FillCommonAsync();
        await p.Work.AddAsync(1);
        await using var item = await p.Work.TakeAsync();

        Func<Task>[] unknown =
        [
            () => p.List.AddAsync(1),
            () => p.List.InsertAsync(0, 1),
            () => p.List.SetAsync(0, 1),
            () => p.List.RemoveAtAsync(0),
            () => p.List.CountAsync(),
            () => p.List.GetAllAsync(),
            () => p.List.DeleteAsync(),
            () => p.Counters.IncrementAsync(1),
            () => p.Counters.GetAsync(1),
            () => p.Counters.CompareAndSetAsync(1, 0, 1),
            () => p.Counters.RemoveAsync(1),
            () => p.Counters.CountAsync(),
            () => p.Election.GetCandidatesAsync(),
            () => p.Election.TransferLeadershipAsync("ada"),
            () => p.Election.EvictAsync("ada"),
            () => p.Work.AddRangeAsync([2]),
            () => p.Work.ReadAllAsync().ToArrayAsync().AsTask(),
            () => p.Work.RemoveAsync(item.Id),
            () => p.Work.RetryDeadLetterAsync(item.Id),
            () => item.ReportErrorAsync("failed"),
        ];
        await Assert.AllAsync(unknown, async call =>
            Assert.Matches("[Uu]pgrad", (await Assert.ThrowsAsync<InvalidOperationException>(call)).Message)
        );

        using var cancel = new CancellationTokenSource();
        var waiting = client.GetBarrier("p", 2).SignalAndWaitAsync(cancel.Token);
        await p.ReadAndRemoveCommonAsync();
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await item.CompleteAsync();
        Assert.True(leadership.IsHeld);
    }
}
