using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace Quorate.Contract.Tests.Operations;

/// <summary>
/// docs/reference/faults.md, Slow links, at the real sizes. The simulator's SlowMemberTests cover every protocol at small ones.
/// </summary>
[Trait("Tier", "Full")]
public sealed class SlowMemberLinkTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(6);

    [Theory]
    [InlineData(0), InlineData(200)]
    public async Task The_largest_value_on_a_slow_link_causes_no_election_and_loses_no_session(int delayMillis)
    {
        using var stop = new CancellationTokenSource(s_timeout);
        await using var cluster = ProcessCluster.Create(3);
        await using var first = Relay.Before(cluster[0]);
        await using var second = Relay.Before(cluster[1]);
        await using var third = Relay.Before(cluster[2]);
        await cluster.StartAllAsync();
        var (leader, slow) = (await cluster.LeaderAsync(), cluster.Follower());
        var link = new[] { first, second, third }[slow.Id - 1];
        (link.BytesPerSecond, link.Delay) = (250_000, TimeSpan.FromMilliseconds(delayMillis));
        await using var near = QuorateClient.Create(slow.Address); // it moves on when the member is 10 s behind
        await using var grant = await near.GetLock("held").AcquireAsync(stop.Token);
        await using var writer = QuorateClient.Create(leader.Address);

        await writer.GetMap<int, byte[]>("large").SetAsync(0, new byte[4_000_000], stop.Token);
        Assert.Equal(1, await near.GetMap<int, byte[]>("large").CountAsync(stop.Token));

        Assert.True(grant.IsHeld, cluster.Output());
        Assert.Same(leader, await cluster.LeaderAsync());
        Assert.DoesNotContain("no longer leading", leader.Process.Tail(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_empty_member_catches_up_with_300_MiB_while_writes_take_three_quarters_of_its_link()
    {
        const int Rate = 12_500_000;
        const int Values = 1200;
        byte[] value = new byte[256 * 1024];
        using var stop = new CancellationTokenSource(s_timeout);
        // A new leader has not kept the log, so a busy machine must not cause an election.
        await using var cluster = ProcessCluster.Create(3, new() { Settings = ["electionTimeoutMs=3000", "minSessionTimeout=24s"] });
        await using var link = Relay.Before(cluster[2]);
        await cluster.StartAllAsync();
        cluster[2].Kill();
        Directory.Delete(cluster[2].Data, recursive: true);
        var leader = await cluster.LeaderAsync();
        await using var client = QuorateClient.Create(leader.Address);
        var map = client.GetMap<int, byte[]>("large");
        // The leader sends its newest snapshot, which must therefore have every key. A few entries precede the first write.
        for (int key = 0; !Logged(leader, @"snapshot at index (\d+) stored").Any(index => index > Values + 100); key++)
            await map.SetAsync(key % Values, value, stop.Token);
        link.BytesPerSecond = Rate;
        stop.CancelAfter(s_timeout); // filling can take minutes on a busy machine, and catching up at this rate takes three more

        cluster[2].Start();
        var serving = cluster[2].WaitUntilServingAsync(s_timeout.TotalSeconds);
        var clock = Stopwatch.StartNew();
        using var reporting = stop.Token.Register(() =>
            output.WriteLine($"The link carried {link.Bytes / clock.Elapsed.TotalSeconds / Rate:P0} of its rate.\n{cluster.Output()}")
        );
        long written = 0;
        long writtenDuringTransfer = 0;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!serving.IsCompleted && await timer.WaitForNextTickAsync(stop.Token))
        {
            // Writes that a pause has delayed are made up for, so that the rate holds on average.
            int due = (int)Math.Min(16, ((clock.Elapsed.TotalSeconds * 0.75 * Rate) - written) / value.Length);
            int first = (int)(written / value.Length);
            await Task.WhenAll(Enumerable.Range(first, due).Select(key => map.SetAsync(key % Values, value, stop.Token)));
            written += due * value.Length;
            writtenDuringTransfer = Installs().Length == 0 ? written : writtenDuringTransfer;
        }
        await serving;

        long[] sent = Logged(leader, @"sending the snapshot at index \d+ \((\d+) bytes\)");
        output.WriteLine($"Snapshots of {string.Join(", ", sent)} bytes; {writtenDuringTransfer} bytes were written meanwhile.");
        output.WriteLine($"Writes took {written / clock.Elapsed.TotalSeconds / Rate:P0} of the link for {clock.Elapsed}.");
        Assert.True(sent.Length == 1 && Installs().Length == 1, cluster.Output());
        Assert.InRange(sent[0], Values * value.Length, long.MaxValue);
        Assert.InRange(writtenDuringTransfer, 128 * 1024 * 1024, long.MaxValue); // the most that is kept for a member that merely lags

        long[] Installs() => Logged(cluster[2], @"installing a snapshot at index (\d+)");
    }

    private static long[] Logged(ClusterMember member, string pattern) =>
        [
            .. Regex
                .Matches(member.Process.Output + member.Process.Error, pattern)
                .Select(static match => long.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)),
        ];
}
