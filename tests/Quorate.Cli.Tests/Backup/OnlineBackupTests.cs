using System.Text.RegularExpressions;
using Quorate.Commands;

namespace Quorate.Cli.Tests.Backup;

/// <summary>Backs up real members, and restores the file.</summary>
[Trait("Tier", "Slow")]
public sealed partial class OnlineBackupTests : IDisposable
{
    private const int Accounts = 40;

    private readonly TemporaryDirectory _directory = new();
    private readonly List<Command> _members = [];
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(2));
    private int _transfers;
    private volatile bool _isStopped;

    private string BackupFile => Path.Combine(_directory.Path, "cluster.qbak");

    [Fact]
    public async Task A_backup_during_transfers_and_a_leader_kill_restores_with_the_sum_intact()
    {
        int ports = LocalCluster.FreePorts(3).Peer,
            acknowledged;
        string list = string.Join(',', Enumerable.Range(1, 3).Select(id => $"{id}=127.0.0.1:{ports + id - 1}"));
        for (int id = 1; id <= 3; id++)
            Serve($"m{id}", "--id", $"{id}", "--members", list);
        string[] servers = [.. _members.Select(AddressOf)];
        await using (var client = QuorateClient.Create(string.Join(',', servers)))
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
            while ((acknowledged = Volatile.Read(ref _transfers)) < 100 && !load.IsCompleted)
                await Task.Delay(10, _limit.Token);
            int leader = int.Parse(RootLeader().Matches(_members[0].Error + _members[0].Out)[^1].Groups[1].Value, provider: null);
            await using var file = File.Create(BackupFile);
            var result = await client.BackupAsync(file, new OnFirstProgress(() => _members[leader - 1].Signal(Signals.Kill)), _limit.Token);
            Assert.Equal([leader], result.MissingGossipMembers);
            _isStopped = true;
            await load;
        }
        StopMembers();

        var (code, _, error) = Command.Run("restore", BackupFile, "--data", Path.Combine(_directory.Path, "new"));
        Assert.True(code == 0, error);
        await using var restored = QuorateClient.Create(AddressOf(Serve("new")));
        long taken = await SumAsync(restored.GetGroup("a"));
        Assert.Equal(-taken, await SumAsync(restored.GetGroup("b")));
        Assert.Equal(-taken, 2 * await SumAsync(restored));
        Assert.True(-taken >= 2 * acknowledged);
        Assert.Equal(7, await restored.GetGossip("loose").GetCounter("visits").GetAsync(_limit.Token));
    }

    [Fact]
    public async Task An_interrupted_command_keeps_the_previous_file_and_leaves_no_other()
    {
        using var member = new Typed.ServedMember();
        Assert.Equal(0, member.Run("backup", BackupFile).Code);
        byte[] previous = await File.ReadAllBytesAsync(BackupFile);
        member.Kill();
        using var backup = Command.Start(member.WithServers(["backup", BackupFile]));
        while (Directory.GetFiles(_directory.Path).Length < 2)
            await Task.Delay(10, _limit.Token);
        backup.Signal(Signals.Term);
        Assert.Equal(130, backup.WaitForEnd(30));
        Assert.Equal(previous, await File.ReadAllBytesAsync(Assert.Single(Directory.GetFiles(_directory.Path))));
    }

    public void Dispose()
    {
        StopMembers();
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

    private Command Serve(string name, params string[] more)
    {
        _members.Add(
            Command.Start([
                "serve",
                "--data",
                Path.Combine(_directory.Path, name),
                "--zookeeper",
                "127.0.0.1:0",
                "--http",
                "127.0.0.1:0",
                "--set",
                "maxSessionTimeout=4000",
                .. more,
            ])
        );
        return _members[^1];
    }

    private void StopMembers()
    {
        _members.ForEach(static member => member.Dispose());
        _members.Clear();
    }

    private static string AddressOf(Command member)
    {
        member.WaitFor(Ready().IsMatch, 60);
        return Ready().Match(member.Out).Groups[1].Value;
    }

    [GeneratedRegex(@"ready: id=\d zookeeper=(\S+) ")]
    private static partial Regex Ready();

    [GeneratedRegex(@"info +serving clients: term \d+, leader n(\d)")]
    private static partial Regex RootLeader();
}

/// <summary>Runs an action when a backup has read its first bytes, and makes the backup wait for it.</summary>
internal sealed class OnFirstProgress(Action action) : IProgress<QuorateBackupProgress>
{
    private Action? _action = action;

    public void Report(QuorateBackupProgress value) => Interlocked.Exchange(ref _action, null)?.Invoke();
}
