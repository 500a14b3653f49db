using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Quorate.Commands;

namespace Quorate.Cli.Tests;

/// <summary>Two-phase commit for resources of one's own. What is killed in the middle: samples/Banks, and the simulated worlds.</summary>
[Trait("Tier", "Slow")]
public sealed class TwoPhaseCommitTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("quorate-commit-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task All_resources_of_a_process_commit_or_none_does()
    {
        var (one, two) = (new Shelf(), new Shelf());
        await using var commit = Start("a", new() { [1] = one, [2] = two });
        string paid = commit.Begin(), refused = commit.Begin(), lost = commit.Begin();
        foreach (string work in new[] { paid, refused, lost }) one.Put(work);
        two.Put(paid);
        two.Put(refused, CommitVote.No);

        Assert.Equal(new CommitOutcome(true, ""), await commit.CommitAsync(paid, [1, 2]));
        Assert.Equal(new CommitOutcome(false, "resource 2 cannot commit its part"), await commit.CommitAsync(refused, [1, 2]));
        Assert.False((await commit.CommitAsync(lost, [1, 2])).Committed); // the second resource knows nothing of it
        await Until(() => one.Open + two.Open == 0);
        Assert.Equal([paid], one.Committed);
        Assert.Equal([paid], two.Committed);
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => commit.CommitAsync(paid, [1, 2]));
        await Assert.ThrowsAsync<ArgumentException>(() => commit.CommitAsync(commit.Begin(), [3]));
    }

    [Fact]
    public async Task A_process_that_comes_back_ends_what_it_had_promised()
    {
        var (one, two) = (new Shelf(), new Shelf { Fails = true });
        int port = LocalCluster.FreePorts(2).Peer;
        string here = $"127.0.0.1:{port}", there = $"127.0.0.1:{port + 1}";
        await using var first = Start("a", new() { [1] = one }, here, new() { [2] = there });
        string transaction;
        await using (var second = Start("b", new() { [2] = two }, there, new() { [1] = here }))
        {
            CommitOutcome outcome;
            do // the processes may not have found each other in the first second
            {
                one.Put(transaction = first.Begin());
                two.Put(transaction);
                outcome = await first.CommitAsync(transaction, [1, 2]);
            }
            while (!outcome.Committed);
        }
        Assert.Empty(two.Committed);
        two.Fails = false;
        await using var again = Start("b", new() { [2] = two }, there, new() { [1] = here });
        await Until(() => one.Open + two.Open == 0);
        Assert.Equal([transaction], two.Committed);
        Assert.Equal([transaction], one.Committed);
    }

    [Fact]
    public async Task What_is_prepared_without_a_record_is_undone_unless_the_records_are_gone()
    {
        var shelf = new Shelf();
        string transaction;
        await using (var commit = Start("a", new() { [1] = shelf })) transaction = commit.Begin();
        shelf.Put(transaction);
        await shelf.PrepareAsync(transaction, default);

        var log = new Lines();
        await using (Start("another", new() { [1] = shelf }, log: log))
            await Until(() => log.Said.Any(l => l.Contains("roll it back manually", StringComparison.Ordinal)));
        Assert.Equal(1, shelf.Open);
        await using (Start("a", new() { [1] = shelf })) await Until(() => shelf.Open == 0);
        Assert.Empty(shelf.Committed);
    }

    [Fact]
    public async Task With_certificates_only_processes_of_the_authority_take_part()
    {
        using Authority ours = new(), foreign = new("Another authority");
        var (one, two, log) = (new Shelf(), new Shelf(), new Lines());
        int port = LocalCluster.FreePorts(2).Peer;
        TwoPhaseCommit Secure(int number, Shelf shelf, string certificate, string authority) => TwoPhaseCommit.Start(new()
        {
            Data = Path.Join(_folder.FullName, $"{number}"), Here = new Dictionary<int, ICommitResource> { [number] = shelf },
            Address = LocalCluster.Loopback(port + number - 1), Logger = number == 1 ? log : new Lines(),
            Elsewhere = new Dictionary<int, string> { [3 - number] = LocalCluster.Loopback(port + 2 - number) },
            TlsCertificate = certificate, TlsAuthority = authority,
        });
        await using var first = Secure(1, one, ours.Give("one"), ours.File);
        async Task<bool> CommitsAsync()
        {
            string transaction = first.Begin();
            one.Put(transaction);
            two.Put(transaction);
            return (await first.CommitAsync(transaction, [1, 2])).Committed;
        }

        await using (Secure(2, two, foreign.Give("two"), ours.File))
        {
            await Until(() => log.Said.Any(static l => l.Contains("was refused", StringComparison.Ordinal)));
            Assert.False(await CommitsAsync());
        }
        await using (Secure(2, two, ours.Give("two"), ours.File))
        {
            for (int tries = 0; !await CommitsAsync(); tries++) Assert.True(tries < 50, string.Join('\n', log.Said));
            await Until(() => two.Committed.Length == 1);
        }
        var refused = Assert.Throws<QuorateConfigurationException>(() => Secure(2, two, "missing.pem", ours.File));
        Assert.Contains("missing.pem", refused.Message, StringComparison.Ordinal);
        refused = Assert.Throws<QuorateConfigurationException>(() => Secure(2, two, ours.Give("two"), ""));
        Assert.StartsWith("TlsAuthority: ", refused.Message, StringComparison.Ordinal);
    }

    private TwoPhaseCommit Start(string data, Dictionary<int, ICommitResource> here, string address = "",
        Dictionary<int, string>? elsewhere = null, ILogger? log = null) => TwoPhaseCommit.Start(new TwoPhaseCommitOptions
    {
        Data = Path.Join(_folder.FullName, data), Here = here, Address = address, Elsewhere = elsewhere ?? [], Logger = log ?? new Lines(),
    });

    private static async Task Until(Func<bool> condition)
    {
        while (!condition()) await Task.Delay(5);
    }

    /// <summary>A resource that outlives the process which speaks for it.</summary>
    private sealed class Shelf : ICommitResource
    {
        private readonly ConcurrentDictionary<string, CommitVote> _work = new(), _prepared = new();
        private readonly ConcurrentQueue<string> _committed = new();

        public bool Fails { get; set; }
        public int Open => _work.Count + _prepared.Count;
        public string[] Committed => [.. _committed];

        public void Put(string transaction, CommitVote vote = CommitVote.Yes) => _work[transaction] = vote;

        public Task<CommitVote> PrepareAsync(string transaction, CancellationToken cancellationToken)
        {
            if (!_work.TryRemove(transaction, out var vote)) return Task.FromResult(CommitVote.Nothing);
            if (vote == CommitVote.Yes) _prepared[transaction] = vote;
            return Task.FromResult(vote);
        }

        public Task CommitAsync(string transaction, CancellationToken cancellationToken)
        {
            if (Fails) throw new IOException("it is away");
            if (_prepared.TryRemove(transaction, out _)) _committed.Enqueue(transaction);
            return Task.CompletedTask;
        }

        public Task<bool> AbortAsync(string transaction, CancellationToken cancellationToken) =>
            Task.FromResult(_work.TryRemove(transaction, out _) || _prepared.TryRemove(transaction, out _));

        public Task<IReadOnlyCollection<string>> FindPreparedAsync(CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyCollection<string>>([.. _prepared.Keys]);
    }

    private sealed class Lines : ILogger
    {
        public ConcurrentQueue<string> Said { get; } = new();
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;
        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => Said.Enqueue(formatter(state, exception));
    }
}
