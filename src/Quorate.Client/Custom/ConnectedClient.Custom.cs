using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Forwards the client's primitives to the default group, which is stored in the root partition.</summary>
internal sealed partial class ConnectedClient
{
    public ConnectedGroup DefaultGroup { get; }

    public override string Name => GroupRow.DefaultName;

    public override QuorateLock GetLock(string name) => DefaultGroup.GetLock(name);

    public override QuorateReaderWriterLock GetReaderWriterLock(string name) => DefaultGroup.GetReaderWriterLock(name);

    public override QuorateSemaphore GetSemaphore(string name, int permits) => DefaultGroup.GetSemaphore(name, permits);

    public override QuorateElection GetElection(string name, string? candidate = null) => DefaultGroup.GetElection(name, candidate);

    public override QuorateMap<TKey, TValue> GetMap<TKey, TValue>(string name) => DefaultGroup.GetMap<TKey, TValue>(name);

    public override QuorateVariable<T> GetVariable<T>(string name) => DefaultGroup.GetVariable<T>(name);

    public override QuorateCounter GetCounter(string name) => DefaultGroup.GetCounter(name);

    public override QuorateCounterMap<TKey> GetCounterMap<TKey>(string name) => DefaultGroup.GetCounterMap<TKey>(name);

    public override QuorateIdGenerator GetIdGenerator(string name) => DefaultGroup.GetIdGenerator(name);

    public override QuorateList<T> GetList<T>(string name) => DefaultGroup.GetList<T>(name);

    public override QuorateWorkQueue<T> GetWorkQueue<T>(string name, WorkQueueOptions? options = null) =>
        DefaultGroup.GetWorkQueue<T>(name, options);

    public override QuorateQueue<T> GetQueue<T>(string name, int capacity) => DefaultGroup.GetQueue<T>(name, capacity);

    public override QuorateBarrier GetBarrier(string name, int participants) => DefaultGroup.GetBarrier(name, participants);

    public override QuorateCountdown GetCountdown(string name, long initialCount) => DefaultGroup.GetCountdown(name, initialCount);

    public override QuorateSet<T> GetSet<T>(string name) => DefaultGroup.GetSet<T>(name);

    public override QuorateMultimap<TKey, TValue> GetMultimap<TKey, TValue>(string name) => DefaultGroup.GetMultimap<TKey, TValue>(name);

    public override QuorateTopic<T> GetTopic<T>(string name) => DefaultGroup.GetTopic<T>(name);

    public override QuorateTopic<T> GetTopic<T>(string name, TopicKind kind) => DefaultGroup.GetTopic<T>(name, kind);

    public override QuorateLog<T> GetLog<T>(string name) => DefaultGroup.GetLog<T>(name);

    public override QuorateTree<T> GetTree<T>(string name) => DefaultGroup.GetTree<T>(name);

    public override QuorateCustom GetCustom(string kind, string name) => DefaultGroup.GetCustom(kind, name);

    public override IAsyncEnumerable<PrimitiveInfo> ListPrimitivesAsync(
        string prefix = "",
        QuoratePrimitiveKind? kind = null,
        CancellationToken cancellationToken = default
    ) => DefaultGroup.ListPrimitivesAsync(prefix, kind, cancellationToken);

    public override IAsyncEnumerable<LockRequestInfo> ListLockRequestsAsync(
        QuoratePrimitiveKind kind,
        string name,
        CancellationToken cancellationToken = default
    ) => DefaultGroup.ListLockRequestsAsync(kind, name, cancellationToken);

    public override Task<bool> DeletePrimitiveAsync(
        QuoratePrimitiveKind kind,
        string name,
        CancellationToken cancellationToken = default
    ) => DefaultGroup.DeletePrimitiveAsync(kind, name, cancellationToken);

    public override Task<bool> PurgePrimitiveAsync(QuoratePrimitiveKind kind, string name, CancellationToken cancellationToken = default) =>
        DefaultGroup.PurgePrimitiveAsync(kind, name, cancellationToken);

    public override Task<T> TransactAsync<T>(
        Func<QuorateTransaction, CancellationToken, Task<T>> work,
        CancellationToken cancellationToken = default
    ) => DefaultGroup.TransactAsync(work, cancellationToken);

    public override async Task<TransactionOutcome> GetOutcomeAsync(string transactionId, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(transactionId);
        var name = TransactionName.Parse(transactionId);
        var asking = DefaultGroup
            .PartitionOf(Name)
            .WithTimeoutAsync("", token => Transactions.QueryOutcomeAsync(name, token), cancellationToken);
        return await asking.ConfigureAwait(false) switch
        {
            true => TransactionOutcome.Happened,
            false => TransactionOutcome.Never,
            null => TransactionOutcome.Forgotten,
        };
    }
}
