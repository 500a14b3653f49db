using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorate.Commands;

namespace Quorate.Cli.Tests;

/// <summary>Tests two-phase commit with custom resources. The Banks sample and the simulations cover crashes during a commit.</summary>
[Trait("Tier", "Slow")]
public sealed class TwoPhaseCommitTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task All_resources_of_a_process_commit_or_none_does()
    {
        var (one, two) = (new FakeResource(), new FakeResource());
        await using var commit = Start("a", new() { [1] = one, [2] = two });
        string paid = commit.Begin(),
            refused = commit.Begin(),
            lost = commit.Begin();
        foreach (string work in new[] { paid, refused, lost })
            one.Put(work);
        two.Put(paid);
        two.Put(refused, CommitVote.No);

        Assert.Equal(new CommitOutcome(true, ""), await commit.CommitAsync(paid, [1, 2]));
        Assert.Equal(new CommitOutcome(false, "resource 2 cannot commit its part"), await commit.CommitAsync(refused, [1, 2]));
        Assert.False((await commit.CommitAsync(lost, [1, 2])).Committed); // the second resource has no work for it
        await Wait.UntilAsync(() => one.Open + two.Open == 0);
        Assert.Equal([paid], one.Committed);
        Assert.Equal([paid], two.Committed);
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => commit.CommitAsync(paid, [1, 2]));
        await Assert.ThrowsAsync<ArgumentException>(() => commit.CommitAsync(commit.Begin(), [3]));
    }

    [Fact]
    public async Task A_restarted_process_completes_its_prepared_transactions()
    {
        var (one, two) = (new FakeResource(), new FakeResource { Fails = true });
        int port = Ports.FreeRange(2);
        string here = $"127.0.0.1:{port}",
            there = $"127.0.0.1:{port + 1}";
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
            } while (!outcome.Committed);
        }
        Assert.Empty(two.Committed);
        two.Fails = false;
        await using var again = Start("b", new() { [2] = two }, there, new() { [1] = here });
        await Wait.UntilAsync(() => one.Open + two.Open == 0);
        Assert.Equal([transaction], two.Committed);
        Assert.Equal([transaction], one.Committed);
    }

    [Fact]
    public async Task A_prepared_transaction_without_a_record_is_rolled_back_unless_the_records_are_gone()
    {
        var resource = new FakeResource();
        string transaction;
        await using (var commit = Start("a", new() { [1] = resource }))
            transaction = commit.Begin();
        resource.Put(transaction);
        await resource.PrepareAsync(transaction, default);

        var log = new FakeLogger();
        await using (Start("another", new() { [1] = resource }, log: log))
            await Wait.UntilAsync(() => log.Collector.Contains("roll it back manually"));
        Assert.Equal(1, resource.Open);
        await using (Start("a", new() { [1] = resource }))
            await Wait.UntilAsync(() => resource.Open == 0);
        Assert.Empty(resource.Committed);
    }

    [Fact]
    public async Task With_certificates_only_processes_of_the_authority_take_part()
    {
        using Authority ours = new(),
            foreign = new("Another authority");
        var (one, two, log) = (new FakeResource(), new FakeResource(), new FakeLogger());
        int port = Ports.FreeRange(2);
        TwoPhaseCommit Secure(int number, FakeResource resource, string certificate, string authority) =>
            TwoPhaseCommit.Start(
                new()
                {
                    Data = _folder.PathOf($"{number}"),
                    Here = new Dictionary<int, ICommitResource> { [number] = resource },
                    Address = LocalCluster.Loopback(port + number - 1),
                    Logger = number == 1 ? log : new FakeLogger(),
                    Elsewhere = new Dictionary<int, string> { [3 - number] = LocalCluster.Loopback(port + 2 - number) },
                    TlsCertificate = certificate,
                    TlsAuthority = authority,
                }
            );
        await using var first = Secure(1, one, ours.Issue("one"), ours.File);
        async Task<bool> CommitsAsync()
        {
            string transaction = first.Begin();
            one.Put(transaction);
            two.Put(transaction);
            return (await first.CommitAsync(transaction, [1, 2])).Committed;
        }

        await using (Secure(2, two, foreign.Issue("two"), ours.File))
        {
            await Wait.UntilAsync(() => log.Collector.Contains("was refused"));
            Assert.False(await CommitsAsync());
        }
        await using (Secure(2, two, ours.Issue("two"), ours.File))
        {
            await Wait.UntilAsync(CommitsAsync, details: () => string.Join('\n', log.Collector.Messages()));
            await Wait.UntilAsync(() => two.Committed.Length == 1);
        }
        var refused = Assert.Throws<QuorateConfigurationException>(() => Secure(2, two, "missing.pem", ours.File));
        Assert.Contains("missing.pem", refused.Message, StringComparison.Ordinal);
        refused = Assert.Throws<QuorateConfigurationException>(() => Secure(2, two, ours.Issue("two"), ""));
        Assert.StartsWith("TlsAuthority: ", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_prepare_that_hangs_is_canceled_and_rolled_back()
    {
        var (one, two) = (new FakeResource(), new FakeResource { Hangs = true });
        await using var commit = StartWith(TimeSpan.FromMilliseconds(50), [one, two]);
        string transaction = commit.Begin();
        one.Put(transaction);
        two.Put(transaction);
        Assert.False((await commit.CommitAsync(transaction, [1, 2])).Committed);
        await Wait.UntilAsync(() => one.Open + two.Open == 0);
        await Assert.ThrowsAsync<ArgumentException>(() => commit.CommitAsync(commit.Begin(), [-255]));
        var error = Assert.Throws<QuorateConfigurationException>(() => StartWith(TimeSpan.Zero, [one]));
        Assert.StartsWith("PrepareTimeout", error.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData(1023, 3600, false), InlineData(1024, 1, true)]
    public async Task A_commit_beyond_the_limit_waits_for_an_earlier_one(int hanging, int timeoutSeconds, bool waits)
    {
        var (one, two) = (new FakeResource(), new FakeResource { Hangs = true });
        await using var commit = StartWith(TimeSpan.FromSeconds(timeoutSeconds), [one, two]);
        var earlier = Enumerable.Range(0, hanging).Select(_ => commit.CommitAsync(commit.Begin(), [2])).ToList();
        string transaction = commit.Begin();
        one.Put(transaction);

        await commit.CommitAsync(transaction, [1]).WaitAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(waits, earlier.Exists(static call => call.IsCompleted));
    }

    [Fact]
    public async Task The_most_resources_commit_across_restarts_and_one_more_is_refused()
    {
        var timeout = TimeSpan.FromSeconds(20);
        FakeResource[] resources = [.. Enumerable.Range(0, 254).Select(static _ => new FakeResource())];
        for (int run = 0; run < 2; run++)
        {
            await using var commit = StartWith(timeout, resources);
            for (int i = 0; i < 20; i++)
            {
                string transaction = commit.Begin();
                foreach (var resource in resources)
                    resource.Put(transaction);
                var outcome = commit.CommitAsync(transaction, Enumerable.Range(1, 254));
                await Task.WhenAny(outcome).WaitAsync(timeout);
                if (commit.Ended.IsCompleted)
                    Assert.Fail($"{await commit.Ended}");
                Assert.Equal(new CommitOutcome(true, ""), await outcome);
            }
            await Wait.UntilAsync(() => resources.All(static resource => resource.Open == 0));
        }
        var error = Assert.Throws<QuorateConfigurationException>(() => StartWith(timeout, [.. resources, new FakeResource()]));
        Assert.Contains("from 1 to 254", error.Message, StringComparison.Ordinal);
        Assert.Throws<QuorateConfigurationException>(() => Start("a", new() { [2] = resources[1] })); // the lowest number has changed
    }

    private TwoPhaseCommit StartWith(TimeSpan prepareTimeout, ICommitResource[] resources) =>
        TwoPhaseCommit.Start(
            new()
            {
                Data = _folder.PathOf("a"),
                PrepareTimeout = prepareTimeout,
                Here = resources.Index().ToDictionary(static r => r.Index + 1, static r => r.Item),
            }
        );

    private TwoPhaseCommit Start(
        string data,
        Dictionary<int, ICommitResource> here,
        string address = "",
        Dictionary<int, string>? elsewhere = null,
        ILogger? log = null
    ) =>
        TwoPhaseCommit.Start(
            new TwoPhaseCommitOptions
            {
                Data = _folder.PathOf(data),
                Here = here,
                Address = address,
                Elsewhere = elsewhere ?? [],
                Logger = log ?? new FakeLogger(),
            }
        );

    /// <summary>An in-memory resource that survives restarts of its process.</summary>
    private sealed class FakeResource : ICommitResource
    {
        private readonly ConcurrentDictionary<string, CommitVote> _work = new(),
            _prepared = new();
        private readonly ConcurrentQueue<string> _committed = new();

        public bool Fails { get; set; }
        public bool Hangs { get; init; }
        public int Open => _work.Count + _prepared.Count;
        public string[] Committed => [.. _committed];

        public void Put(string transaction, CommitVote vote = CommitVote.Yes) => _work[transaction] = vote;

        public Task<CommitVote> PrepareAsync(string transaction, CancellationToken cancellationToken)
        {
            if (Hangs)
                return new TaskCompletionSource<CommitVote>().Task.WaitAsync(cancellationToken);
            if (!_work.TryRemove(transaction, out var vote))
                return Task.FromResult(CommitVote.Nothing);
            if (vote == CommitVote.Yes)
                _prepared[transaction] = vote;
            return Task.FromResult(vote);
        }

        public Task CommitAsync(string transaction, CancellationToken cancellationToken)
        {
            if (Fails)
                throw new IOException("The resource is unavailable.");
            if (_prepared.TryRemove(transaction, out _))
                _committed.Enqueue(transaction);
            return Task.CompletedTask;
        }

        public Task<bool> AbortAsync(string transaction, CancellationToken cancellationToken) =>
            Task.FromResult(_work.TryRemove(transaction, out _) || _prepared.TryRemove(transaction, out _));

        public Task<IReadOnlyCollection<string>> FindPreparedAsync(CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyCollection<string>>([.. _prepared.Keys]);
    }
}
