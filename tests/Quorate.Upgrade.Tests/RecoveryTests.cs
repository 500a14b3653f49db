using Xunit.Abstractions;

namespace Quorate.Upgrade.Tests;

/// <summary>Recovers a <c>--join</c> cluster that has lost its quorum before all members have left release 0.3.0 (joining.md §7.2, §8).</summary>
[Trait("Tier", "Full")]
public sealed class RecoveryTests(ITestOutputHelper output) : IDisposable
{
    private readonly JoiningInstance[] _instances = [.. Enumerable.Range(0, 4).Select(_ => new JoiningInstance(output.WriteLine))];

    private string[] Settings =>
        [
            "--join",
            string.Join(',', _instances.Select(static i => i.Peer)),
            "--cluster-name",
            "shop",
            "--set",
            "clusterSecret=the secret of the upgrade tests",
        ];

    private JoiningInstance[] Lost => _instances[1..3];

    private string Gone => string.Join(',', Lost.Select(static i => i.Peer));

    public void Dispose() => Array.ForEach(_instances, static instance => instance.Dispose());

    [Theory, NamedRelease("0.3.0")]
    public async Task Members_that_were_confirmed_as_gone_do_not_displace_the_recovered_cluster(string release)
    {
        await FormAsync(release);
        Start(_instances[0], TestedCommand.Path);
        await _instances[0].WaitForHealthAsync("ready");
        await RecoverAsync();
        await using var client = Connect(_instances[0]);
        await using var grant = await client.GetLock("held").AcquireAsync();

        Array.ForEach(Lost, instance => Start(instance, EarlierRelease.Named(release).Command));

        await Task.WhenAll(Lost.Select(static instance => instance.Process.WaitForOutputAsync("Its data is set aside")));
        await using var next = await client.GetLock("next").AcquireAsync();
        Assert.True(grant.IsHeld && next.Fence.Token > grant.Fence.Token);
    }

    [Theory, NamedRelease("0.3.0")]
    public async Task The_last_copy_at_a_running_member_is_saved_as_the_command_advises(string release)
    {
        await FormAsync(release);
        Array.ForEach(Lost, static instance => instance.Process.Kill());
        Start(_instances[3], TestedCommand.Path);

        await Wait.UntilAsync(() => Recover().Output.Contains("DO NOT STOP IT"), "the command warns of the running member");
        Assert.DoesNotContain("--gone", Recover().Output);
        Assert.Contains("DO NOT STOP IT", Recover("--use", "empty", "--gone", $"{_instances[0].Peer},{Gone}", "--yes").Error);

        using var saved = new TemporaryDirectory();
        ChildProcess.Run(["cp", "-R", _instances[0].Data, saved.PathOf("data")]).AssertSuccess();
        _instances[0].Process.Kill();
        Directory.Delete(_instances[0].Data, recursive: true);
        ChildProcess.Run(["cp", "-R", saved.PathOf("data"), _instances[0].Data]).AssertSuccess();
        Start(_instances[0], TestedCommand.Path);
        await RecoverAsync();
        await using var client = Connect(_instances[0]);
        Assert.Equal(2, await client.GetCounter("writes").IncrementAsync());
    }

    private static QuorateClient Connect(JoiningInstance instance) => QuorateClient.Create($"{instance.Address};operationTimeout=1min");

    private async Task FormAsync(string release)
    {
        Array.ForEach(_instances[..3], instance => Start(instance, EarlierRelease.Named(release).Command));
        await Task.WhenAll(_instances[..3].Select(static instance => instance.WaitForHealthAsync("ready")));
        await using var client = Connect(_instances[0]);
        await client.GetCounter("writes").IncrementAsync();
    }

    /// <summary>The command refuses until the survivor has noticed the loss.</summary>
    private async Task RecoverAsync()
    {
        Array.ForEach(Lost, static instance => instance.Process.Kill());
        await Wait.UntilAsync(() => Recover("--use", "copies", "--gone", Gone, "--yes").Code == 0, "the cluster is recovered");
        await _instances[0].WaitForHealthAsync("ready");
    }

    private ProcessResult Recover(params string[] flags) => ChildProcess.Run([TestedCommand.Path, "recover", .. Settings, .. flags]);

    private void Start(JoiningInstance instance, string program) =>
        instance.Start(
            program,
            [.. Settings, "--set", "maxSessionTimeout=10s", "--set", "formingDelayMs=500", "--set", ClusterOptions.SmallSegments]
        );
}
