using Quorate.Commands;

namespace Quorate.Cli.Tests.Backup;

/// <summary>Backs up real members, and restores the file.</summary>
[Trait("Tier", "Slow")]
public sealed class OnlineBackupTests : IDisposable
{
    private const int Accounts = 40;

    /// <summary>A restored cluster waits for the longest session timeout before it serves.</summary>
    private static readonly ClusterOptions s_shortSessions = new() { Settings = ["maxSessionTimeout=4000"], ElectionTimeoutMs = 500 };

    private readonly TemporaryDirectory _directory = new();

    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(2));
    private int _transfers;
    private volatile bool _isStopped;

    private string BackupFile => Path.Combine(_directory.Path, "cluster.qbak");

    [Fact]
    public async Task A_backup_during_transfers_and_a_leader_kill_restores_with_the_sum_intact()
    {
        int acknowledged;
        await using (var cluster = await ProcessCluster.StartAsync(3, s_shortSessions))
        await using (var client = QuorateClient.Create(cluster.Servers))
        {
            await client.Groups.CreateAsync("a", new() { Partitions = 3, PartitionBy = QuoratePartitionBy.Key }, _limit.Token);
            await client.Groups.CreateAsync(
                "b",
                new()
                {
                    Partitions = 1,
                    Protocol = "primary-backup",
                    Storage = "memory",
                },
                _limit.Token
            );
            await client.Groups.CreateAsync("loose", new QuorateGroupOptions { Protocol = "gossip" }, _limit.Token);
            await client.GetGossip("loose").GetCounter("visits").AddAsync(7, _limit.Token);
            var load = Task.WhenAll(Enumerable.Range(0, 4).Select(teller => TransferAsync(client, teller)));
            await Wait.UntilAsync(() => Volatile.Read(ref _transfers) >= 100 || load.IsCompleted);
            acknowledged = Volatile.Read(ref _transfers);
            var leader = await cluster.LeaderAsync();
            await using var file = File.Create(BackupFile);
            var result = await client.BackupAsync(file, new OnFirstProgress(leader.Kill), _limit.Token);
            Assert.Equal([leader.Id], result.MissingGossipMembers);
            _isStopped = true;
            await load;
        }
        await using var single = ProcessCluster.Create(1, s_shortSessions);
        TestedCommand.Run("restore", BackupFile, "--data", single[0].Data).AssertSuccess();
        await single.StartAllAsync();
        await using var restored = QuorateClient.Create(single.Servers);
        long taken = await SumAsync(restored.GetGroup("a"));
        Assert.Equal(-taken, await SumAsync(restored.GetGroup("b")));
        Assert.Equal(-taken, 2 * await SumAsync(restored));
        Assert.True(-taken >= 2 * acknowledged);
        Assert.Equal(7, await restored.GetGossip("loose").GetCounter("visits").GetAsync(_limit.Token));
    }

    [Fact]
    public async Task An_interrupted_command_keeps_the_previous_file_and_leaves_no_other()
    {
        using var member = new ServedMember();
        Assert.Equal(0, member.Run("backup", BackupFile).Code);
        byte[] previous = await File.ReadAllBytesAsync(BackupFile);
        member.Kill();
        using var backup = TestedCommand.Start(member.WithServers(["backup", BackupFile]));
        await Wait.UntilAsync(() => Directory.GetFiles(_directory.Path).Length >= 2);
        backup.Signal(Signals.Term);
        Assert.Equal(130, backup.WaitForExitCode());
        Assert.Equal(previous, await File.ReadAllBytesAsync(Assert.Single(Directory.GetFiles(_directory.Path))));
    }

    public void Dispose()
    {
        _directory.Dispose();
        _limit.Dispose();
    }

    /// <summary>Moves 1 from each of two accounts in one group to an account in another, and counts the transfer in the root.</summary>
    private async Task TransferAsync(QuorateClient client, int teller)
    {
        for (var random = new Random(teller); !_isStopped; Interlocked.Increment(ref _transfers))
        {
            int account = random.Next(Accounts - 1);
            try
            {
                await client.TransactAsync(
                    (transaction, _) =>
                    {
                        transaction.Add(AccountsOf(client.GetGroup("a")), account, -1);
                        transaction.Add(AccountsOf(client.GetGroup("a")), account + 1, -1);
                        transaction.Add(AccountsOf(client.GetGroup("b")), account, 2);
                        transaction.Add(AccountsOf(client), teller, 1);
                        return Task.CompletedTask;
                    },
                    _limit.Token
                );
            }
            catch (QuorateException lost) when (lost is QuorateUnavailableException or QuorateOutcomeUnknownException)
            {
                Interlocked.Decrement(ref _transfers);
            }
        }
    }

    private static QuorateCounterMap<int> AccountsOf(QuorateGroup group) => group.GetCounterMap<int>("accounts");

    private async Task<long> SumAsync(QuorateGroup group) =>
        (await Task.WhenAll(Enumerable.Range(0, Accounts).Select(account => AccountsOf(group).GetAsync(account, _limit.Token)))).Sum();
}

/// <summary>Runs an action when a backup has read its first bytes, and makes the backup wait for it.</summary>
internal sealed class OnFirstProgress(Action action) : IProgress<QuorateBackupProgress>
{
    private Action? _action = action;

    public void Report(QuorateBackupProgress value) => Interlocked.Exchange(ref _action, null)?.Invoke();
}
