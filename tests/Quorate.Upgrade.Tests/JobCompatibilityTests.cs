namespace Quorate.Upgrade.Tests;

/// <summary>Exchanges one-off jobs with the real build of an earlier release.</summary>
public sealed class JobCompatibilityTests
{
    [Theory, NewestRelease]
    public async Task An_earlier_release_runs_new_jobs_and_its_own_run_here(string release)
    {
        await using var cluster = await ProcessCluster.StartAsync(1);
        await using var client = QuorateClient.Create(cluster.Servers);
        var (jobs, old) = (new QuorateJobs(client), EarlierRelease.Named(release));
        await jobs.TryEnqueueAsync("queued", new Receipt(-1));
        await jobs.TryEnqueueAsync("delayed", new Receipt(-2), TimeSpan.FromSeconds(1));
        await jobs.TryEnqueueAsync("replaced", new Receipt(-3), TimeSpan.FromDays(1));
        await jobs.ReplaceAsync("replaced", new Receipt(-4));
        await jobs.TryEnqueueAsync("canceled", new Receipt(-5));
        ChildProcess
            .Run([old.Command, "jobs", "cancel", "canceled", "--servers", cluster.Servers], options: OldProcesses.Options)
            .AssertSuccess();

        using (var shop = Start(cluster, Path.GetDirectoryName(old.Command)!))
        {
            await Wait.UntilAsync(async () => await client.GetMap<string, byte[]>("jobs:tickets").CountAsync() == 0, details: shop.Tail);
            Assert.Equal(
                ["receipt -1", "receipt -2", "receipt -4"],
                shop.Output.Split('\n').Where(static line => line.StartsWith("receipt")).Order()
            );
            Assert.Equal(0, await client.GetMap<string, byte[]>("jobs:running:use-reserve").CountAsync());
            await jobs.PauseAsync("Receipt");
            shop.WriteLine("7");
            await Wait.UntilAsync(async () => await jobs.GetStatusAsync("7") is { State: QuorateJobState.Queued, Attempts: 0 });
            Assert.Contains($"release {old.Name}", shop.Output);
            shop.CloseInput();
            Assert.Equal(0, shop.WaitForExitCode());
        }

        await jobs.ResumeAsync("Receipt");
        using var current = Start(cluster, ApplicationRollbackTests.CurrentFolder);
        await current.WaitForOutputAsync("receipt 7");
        Assert.DoesNotContain("meaning", current.Error);
    }

    private static ChildProcess Start(ProcessCluster cluster, string folder) =>
        ChildProcess.Start(
            [
                "dotnet",
                Path.Join(ApplicationRollbackTests.CurrentFolder, "Quorate.Shop.dll"),
                folder,
                "Checkout",
                $"ConnectionStrings:quorate={cluster.Servers}",
                "OnlyReceipts=true",
            ],
            OldProcesses.Options with
            {
                KeepInputOpen = true,
            }
        );

    [QuorateJobName("Receipt")]
    private sealed record Receipt(long Sale) : IQuorateJobArguments;
}
