using Quorate;

namespace FiveBugs.Tests;

/// <summary>Runs one test against the wrong and the corrected version of some code.</summary>
/// <param name="fault">The fault that reveals the bug.</param>
public abstract class BugTests(QuorateFaults fault)
{
    [Fact]
    public async Task An_ordinary_test_misses_the_bug()
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync(
            o => o.ConfigureClient = client => client.SessionTimeout = TimeSpan.FromSeconds(10),
            members: 1
        );
        Assert.Null(await Record.ExceptionAsync(() => TestAsync(cluster, isCorrected: false)));
    }

    [Fact]
    public async Task A_test_with_faults_finds_the_bug()
    {
        var failure = await Assert.ThrowsAsync<QuorateFaultException>(() =>
            QuorateInMemory.RunWithFaultsAsync(cluster => TestAsync(cluster, isCorrected: false), Configure)
        );
        Console.WriteLine(failure.Message);
        Assert.Equal(fault, failure.Faults);
        Assert.IsType<Xunit.Sdk.EqualException>(failure.InnerException);
    }

    [Fact]
    public async Task The_corrected_version_passes_with_faults()
    {
        var report = await QuorateInMemory.RunWithFaultsAsync(cluster => TestAsync(cluster, isCorrected: true), Configure);
        Assert.Equal(fault, report.Injected & fault);
    }

    private static void Configure(QuorateFaultOptions options) => options.Cluster.Strict = QuorateStrictLevel.V0_5;

    protected abstract Task TestAsync(QuorateInMemoryCluster cluster, bool isCorrected);
}
