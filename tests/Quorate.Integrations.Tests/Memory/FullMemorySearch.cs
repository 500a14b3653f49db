using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Integrations.Tests.Memory;

/// <summary>
/// Fills the budget with one kind of data, on top of a drawn amount of others. At 100%, every write that adds data must be refused, and
/// every consumer must run, even a new worker. Below 100%, a small state machine must run for longer than its log would fit, and so must its jobs.
/// </summary>
public sealed class FullMemorySearch : IAsyncLifetime
{
    private const int Budget = 8 << 20;
    private readonly Dictionary<string, (int Added, int Consumed)> _counts = [];
    private EmbeddedCluster _cluster = null!;
    private QuorateClient _client = null!;
    private Dictionary<string, DataKind> _kinds = [];
    private Random _random = null!;

    private static string[] Kinds =>
        ["map", "queue", "work queue", "log", "jobs", "grain state", "growing machine", "growing machines", "unstorable machine"];

    /// <summary>Gets five seeds for each kind in <c>./test --full</c>, and otherwise one for every second kind.</summary>
    public static IEnumerable<object[]> Seeds =>
        Enumerable
            .Range(0, 5 * Kinds.Length)
            .Where(static seed => Amounts.Full || (seed < Kinds.Length && seed % 2 == 0))
            .Select(static seed => new object[] { Kinds[seed % Kinds.Length], seed });

    public async Task InitializeAsync()
    {
        _cluster = await EmbeddedCluster.StartAsync(1, static options => options.MemoryBudget = Budget);
        _client = _cluster.Connect();
    }

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Theory, MemberData(nameof(Seeds))]
    public async Task Consumers_and_a_small_machine_run_when_one_kind_of_data_has_filled_the_budget(string filler, int seed)
    {
        using var kinds = new DataKinds(_client);
        (_kinds, _random) = (await kinds.CreateAsync(), new(seed));
        var small = await _client.OpenStateMachineAsync<Shelf>("small");
        foreach (string kind in Kinds)
            for (int left = _random.Next(1, 6); left > 0; left--)
                Assert.True(await TryAddAsync(kind, _random.Next(1, 10_000)));

        int notes = await EnqueueNotesAsync();

        int size = _random.Next(50_000, 150_000);
        while (await TryAddAsync(filler, size))
            Assert.InRange(_counts[filler].Added, 0, 2 * Budget / size);

        if (_kinds[filler].IsBulk)
            Assert.True(await TryAddAsync("map", 100), $"the {filler} left no memory for other data");
        else
            await CheckFullBudgetAsync(filler, size, small, () => RunNotesAsync(notes, isStrict: seed % 2 == 0));
        await RunJobsAsync(small);
        await RunMachineAsync(small);
    }

    /// <summary>Ends with a usage between 80% and 100%.</summary>
    private async Task CheckFullBudgetAsync(string filler, int size, QuorateStateMachine<Shelf> small, Func<Task> runWorker)
    {
        foreach (string kind in Kinds.Where(static kind => !kind.Contains("machine")))
            Assert.False(await TryAddAsync(kind, 100), $"a full budget accepted a write to the {kind}");
        Assert.True((await Assert.ThrowsAsync<QuorateUnavailableException>(() => small.ExecuteAsync(new Put(0, [])))).IsFull);
        await runWorker();
        foreach (string kind in Kinds.Where(kind => _kinds[kind].Consume is not null))
            await ConsumeAsync(kind);
        for (int left = 5 + _random.Next(Budget / 16, Budget / 8) / size; left > 0; left--)
            await ConsumeAsync(filler);
    }

    /// <summary>Enqueues more jobs that must wait than a worker runs at a time, and behind them a drawn number of correct ones.</summary>
    private async Task<int> EnqueueNotesAsync()
    {
        var jobs = new QuorateJobs(_client).InScope("notes");
        for (int left = _random.Next(9, 13); left > 0; left--)
            await jobs.EnqueueAsync(new OldNote(left));
        int count = _random.Next(1, 6);
        for (int i = 0; i < count; i++)
            await jobs.EnqueueAsync(new Note(i));
        return count;
    }

    private async Task RunNotesAsync(int count, bool isStrict)
    {
        await using var client = _cluster.Connect(o => o.Strict = isStrict ? QuorateStrictLevel.V0_5 : QuorateStrictLevel.None);
        var read = new ConcurrentBag<Note>();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(client).AddSingleton(read).AddQuorateJobScope("notes").AddQuorateJob<NoteReader, Note>();
        using var host = builder.Build();
        await host.StartAsync();
        await Wait.UntilAsync(() => read.Count >= count, "a worker that starts with a full budget runs the correct jobs");
        await host.StopAsync();
        Assert.Equal(Enumerable.Range(0, count), read.Select(static note => note.Number).Order());
    }

    private async Task RunJobsAsync(QuorateStateMachine<Shelf> small)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(_client).AddSingleton(small).AddQuorateJob<ParcelCounter, Parcel>(static o => o.MaxAttempts = 1);
        using var host = builder.Build();
        await host.StartAsync();
        QuorateJobInfo job = null!;
        await Wait.UntilAsync(async () => (job = (await new QuorateJobs(_client).ListAsync()).Single()).Pending == 0, "the jobs have run");
        await host.StopAsync();
        Assert.True(job.DeadLetters == 0, $"{job.DeadLetters} of {_counts["jobs"].Added} jobs became dead letters");
        Assert.Equal(_counts["jobs"].Added, await small.QueryAsync(static shelf => shelf.Puts));
    }

    private async Task RunMachineAsync(QuorateStateMachine<Shelf> small)
    {
        await using var other = await _client.OpenStateMachineAsync<Shelf>("small");
        int size = _random.Next(10_000, 20_000);
        for (int sent = 0; sent < Budget / 4; sent += 2 * size)
            await Task.WhenAll(small.ExecuteAsync(new Put(0, Draw(size))), other.ExecuteAsync(new Put(0, Draw(size))));
    }

    private async Task<bool> TryAddAsync(string kind, int size)
    {
        var (added, consumed) = _counts.GetValueOrDefault(kind);
        try
        {
            await _kinds[kind].Add(added, Draw(size));
            _counts[kind] = (added + 1, consumed);
            return true;
        }
        catch (QuorateUnavailableException refusal) when (refusal.IsFull)
        {
            return false;
        }
    }

    private Task ConsumeAsync(string kind)
    {
        var (added, consumed) = _counts[kind];
        _counts[kind] = (added, consumed + 1);
        return _kinds[kind].Consume!(consumed).WaitAsync(Wait.Timeout);
    }

    private byte[] Draw(int size)
    {
        byte[] bytes = new byte[size];
        _random.NextBytes(bytes);
        return bytes;
    }
}
