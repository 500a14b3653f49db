using Quorate.Contract.Tests.Operations;
using Quorate.TestKit.Application;

namespace Quorate.Contract.Tests.StateMachines;

/// <summary>docs/build/state-machines.md: copies continue after an interrupted snapshot, a trimmed log and a restore.</summary>
public sealed class MachineSnapshotTests : IDisposable
{
    private const string Data = Registers.Name + ":state-machine";
    private readonly ProcessCluster _cluster = Procedures.StartMemberWithShortWaits();

    /// <summary>A paused writer continues after another copy has taken its lock.</summary>
    [Theory, InlineData(true), FullData(false)]
    public async Task A_snapshot_whose_writer_is_killed_or_paused_is_never_loaded(bool kills)
    {
        await using var client = _cluster.Connect();
        await using (var first = await client.OpenAsync())
        {
            await Task.WhenAll(Enumerable.Range(0, 4).Select(key => first.PutAsync(key, 500_000)));
            await first.CheckpointAsync();
        }
        await using var relay = new Relay(_cluster.Servers);
        using var writer = Copies.Start(relay.Address);
        await writer.RunAsync("machine write");
        relay.BytesPerSecond = 500_000;
        writer.Process.WriteLine("machine checkpoint");
        await Wait.UntilAsync(() => HasUnlistedPiecesAsync(client));
        writer.Process.Signal(kills ? ChildProcess.SigKill : ChildProcess.SigStop);
        Assert.True(await HasUnlistedPiecesAsync(client));

        await using var next = await client.OpenAsync();
        Assert.Equal(1, (await next.ExecuteAsync(new Swap(0, 2))).Writes);
        await next.CheckpointAsync();
        if (!kills)
            writer.Process.Signal(ChildProcess.SigCont);

        await client.UntilCopiesAgreeAsync(kills ? 1 : 2);
        await Wait.UntilAsync(async () => !await HasUnlistedPiecesAsync(client));
        await using var late = await client.OpenAsync();
        Assert.Equal((4, 2), await late.QueryAsync(static state => (state.Blobs, state[0].Writes)));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_paused_copy_does_not_stop_trimming_and_then_loads_a_snapshot()
    {
        await using var client = _cluster.Connect();
        await using var own = await client.OpenAsync();
        using var paused = Copies.Start(_cluster.Servers);
        await paused.RunAsync("machine write");
        paused.Process.Signal(ChildProcess.SigStop);
        await Wait.UntilAsync(async () => (await client.InfoAsync()).Copies.Count == 1);
        long missed = (await client.InfoAsync()).LastPosition + 1;
        int writes = 1;
        await Wait.UntilAsync(async () =>
        {
            await Task.WhenAll(own.PutAsync(0, 200_000), own.ExecuteAsync(new Swap(0, ++writes)));
            return await client.GetLog<byte[]>(Data).GetAsync(missed) is null;
        });

        paused.Process.Signal(ChildProcess.SigCont);

        await client.UntilCopiesAgreeAsync(2);
        await paused.AssertCountsAsync(blobs: 1, writes);
        Assert.Contains("has fallen behind", paused.Process.Error);
    }

    /// <summary>The paused copy returns when the restored log is longer than the one that it knew.</summary>
    [Fact]
    public async Task Open_copies_return_to_the_state_of_a_restored_backup()
    {
        var (member, backup) = (_cluster[0], Path.Join(_cluster.Directory, "backup"));
        await using var client = _cluster.Connect();
        await using var own = await client.OpenAsync();
        using var paused = Copies.Start(_cluster.Servers);
        await own.PutAsync(0, 10);
        await own.CheckpointAsync();
        await own.PutAsync(1, 10);
        _cluster.Run("backup", backup).AssertSuccess();
        await own.PutAsync(2, 10);
        await paused.AssertCountsAsync(blobs: 3, writes: 0);
        paused.Process.Signal(ChildProcess.SigStop);

        member.Kill();
        Directory.Delete(member.Data, recursive: true);
        TestedCommand.Run("restore", backup, "--data", member.Data).AssertSuccess();
        member.Start();

        using var timeout = new CancellationTokenSource(Wait.Timeout);
        Assert.Equal(2, await own.QueryAsync(static state => state.Blobs, timeout.Token));
        for (int writes = 0; writes < 5; writes++)
            Assert.Equal(writes, (await own.ExecuteAsync(new Swap(0, 1), timeout.Token)).Writes);
        paused.Process.Signal(ChildProcess.SigCont);
        await paused.AssertCountsAsync(blobs: 2, writes: 5);
        Assert.Contains("Commands may have been lost", paused.Process.Error);
        await own.CheckpointAsync(timeout.Token);
        await client.UntilCopiesAgreeAsync(2);
    }

    public void Dispose() => _cluster.Dispose();

    /// <summary>Determines whether a stored piece is later than the newest complete snapshot, or lies between two of them.</summary>
    private static async Task<bool> HasUnlistedPiecesAsync(QuorateClient client)
    {
        var keys = await client.GetMap<string, byte[]>(Data).ReadAllAsync().Select(static piece => piece.Key).ToListAsync();
        var listed = (await client.InfoAsync()).Snapshots.Select(static snapshot => snapshot.Position).ToList();
        return keys.Select(static key => long.Parse(key.Split('}', '/')[1])).Except(listed).Any(position => position > listed[0]);
    }
}
