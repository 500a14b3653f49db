using System.Collections.Concurrent;
using Orleans.Storage;
using Quorate.Integrations.Tests.Silos;

namespace Quorate.Integrations.Tests.Memory;

/// <summary>One kind of data. Its items are numbered from 0, and are consumed in that order.</summary>
/// <param name="Consume">Frees an item as an application would. It is null if only a worker, or nothing, does that.</param>
/// <param name="IsBulk">Whether it must leave memory for other data.</param>
internal sealed record DataKind(Func<int, byte[], Task> Add, Func<int, Task>? Consume, bool IsBulk = false);

/// <summary>Creates each kind of data that can fill a budget.</summary>
internal sealed class DataKinds(QuorateClient client) : IDisposable
{
    private static readonly GrainId s_grain = GrainId.Create("cart", "ada");
    private readonly Providers _silo = new(client);

    public void Dispose() => _silo.Dispose();

    public async Task<Dictionary<string, DataKind>> CreateAsync()
    {
        var map = client.GetMap<int, byte[]>("map");
        var queue = client.GetQueue<byte[]>("queue", 100_000);
        var work = client.GetWorkQueue<byte[]>("work");
        var log = client.GetLog<byte[]>("log");
        var jobs = new QuorateJobs(client);
        var growing = await client.OpenStateMachineAsync<Shelf>("growing");
        var unstorable = await client.OpenStateMachineAsync<Unstorable>("unstorable");
        var busy = await Task.WhenAll(Enumerable.Range(0, 8).Select(i => client.OpenStateMachineAsync<Shelf>($"shelf-{i}")));
        return new()
        {
            ["map"] = new((i, bytes) => map.SetAsync(i, bytes), i => map.RemoveAsync(i)),
            ["queue"] = new((_, bytes) => queue.EnqueueAsync(bytes), _ => queue.DequeueAsync()),
            ["work queue"] = new((_, bytes) => work.AddAsync(bytes), async _ => await (await work.TakeAsync()).CompleteAsync()),
            ["log"] = new((_, bytes) => log.AppendAsync(bytes), i => log.TrimAsync(i + 2)),
            ["jobs"] = new((_, bytes) => jobs.EnqueueAsync(new Parcel(bytes)), null, IsBulk: true),
            ["grain state"] = new(WriteStateAsync, ClearStateAsync, IsBulk: true),
            ["growing machine"] = new((i, bytes) => growing.ExecuteAsync(new Put(i, bytes)), null, IsBulk: true),
            ["growing machines"] = new((i, bytes) => busy[i % busy.Length].ExecuteAsync(new Put(i, bytes)), null, IsBulk: true),
            ["unstorable machine"] = new((i, bytes) => unstorable.ExecuteAsync(new Put(i, bytes)), null, IsBulk: true),
        };
    }

    private Task WriteStateAsync(int i, byte[] bytes) =>
        _silo.Storage.WriteStateAsync($"{i}", s_grain, new GrainState<List<string>>([Convert.ToHexString(bytes)]));

    private async Task ClearStateAsync(int i)
    {
        var state = new GrainState<List<string>>([]);
        await _silo.Storage.ReadStateAsync($"{i}", s_grain, state);
        await _silo.Storage.ClearStateAsync($"{i}", s_grain, state);
    }
}

internal sealed record Put(int Key, byte[] Bytes) : IStateMachineCommand<int>;

internal class Shelf
{
    private readonly Dictionary<int, byte[]> _items = [];

    public int Puts { get; private set; }

    public virtual int Apply(Put put)
    {
        _items[put.Key] = put.Bytes;
        return ++Puts;
    }
}

/// <summary>Has a comparer that no snapshot can hold, so its log is never trimmed.</summary>
internal sealed class Unstorable : Shelf
{
    public SortedSet<int>? Keys { get; private set; }

    public override int Apply(Put put)
    {
        Keys ??= new(Comparer<int>.Create(static (a, b) => b - a));
        return base.Apply(put);
    }
}

[QuorateJobName("Parcel")]
internal sealed record Parcel(byte[] Bytes) : IQuorateJobArguments;

internal sealed class ParcelCounter(QuorateStateMachine<Shelf> shelf) : IQuorateJob<Parcel>
{
    public Task RunAsync(Parcel arguments, QuorateJobContext context, CancellationToken cancellationToken) =>
        shelf.ExecuteAsync(new Put(0, []), cancellationToken);
}

[QuorateJobName("Note")]
internal sealed record Note(int Number) : IQuorateJobArguments;

[QuorateJobName("Note")]
internal sealed record OldNote(int Id) : IQuorateJobArguments;

internal sealed class NoteReader(ConcurrentBag<Note> read) : IQuorateJob<Note>
{
    public Task RunAsync(Note arguments, QuorateJobContext context, CancellationToken cancellationToken)
    {
        read.Add(arguments);
        return Task.CompletedTask;
    }
}
