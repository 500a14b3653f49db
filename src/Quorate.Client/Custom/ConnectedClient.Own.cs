using System.Diagnostics.CodeAnalysis;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Forwards the client's primitives to the default group, which is stored in the root partition.</summary>
internal sealed partial class ConnectedClient
{
    public ConnectedGroup Own { get; }

    public override string Name => GroupRow.DefaultName;

    public override QuorateLock GetLock(string name) => Own.GetLock(name);

    public override QuorateReaderWriterLock GetReaderWriterLock(string name) => Own.GetReaderWriterLock(name);

    public override QuorateSemaphore GetSemaphore(string name, int permits) => Own.GetSemaphore(name, permits);

    public override QuorateElection GetElection(string name, string? candidate = null) => Own.GetElection(name, candidate);

    public override QuorateMap<TKey, TValue> GetMap<TKey, TValue>(string name) => Own.GetMap<TKey, TValue>(name);

    public override QuorateVariable<T> GetVariable<T>(string name) => Own.GetVariable<T>(name);

    public override QuorateCounter GetCounter(string name) => Own.GetCounter(name);

    public override QuorateIdGenerator GetIdGenerator(string name) => Own.GetIdGenerator(name);

    public override QuorateWorkQueue<T> GetWorkQueue<T>(string name, WorkQueueOptions? options = null) =>
        Own.GetWorkQueue<T>(name, options);

    [Experimental("QUORATE001")]
    public override QuorateQueue<T> GetQueue<T>(string name, int capacity) => Own.GetQueue<T>(name, capacity);

    [Experimental("QUORATE001")]
    public override QuorateBarrier GetBarrier(string name, int participants) => Own.GetBarrier(name, participants);

    [Experimental("QUORATE001")]
    public override QuorateCountdown GetCountdown(string name, long initialCount) => Own.GetCountdown(name, initialCount);

    [Experimental("QUORATE001")]
    public override QuorateSet<T> GetSet<T>(string name) => Own.GetSet<T>(name);

    [Experimental("QUORATE001")]
    public override QuorateMultimap<TKey, TValue> GetMultimap<TKey, TValue>(string name) => Own.GetMultimap<TKey, TValue>(name);

    [Experimental("QUORATE001")]
    public override QuorateTopic<T> GetTopic<T>(string name) => Own.GetTopic<T>(name);

    [Experimental("QUORATE001")]
    public override QuorateTopic<T> GetTopic<T>(string name, TopicKind kind) => Own.GetTopic<T>(name, kind);

    [Experimental("QUORATE001")]
    public override QuorateLog<T> GetLog<T>(string name) => Own.GetLog<T>(name);

    [Experimental("QUORATE001")]
    public override QuorateTree<T> GetTree<T>(string name) => Own.GetTree<T>(name);

    [Experimental("QUORATE001")]
    public override QuorateCustom GetCustom(string kind, string name) => Own.GetCustom(kind, name);

    [Experimental("QUORATE001")]
    public override Task<T> TransactAsync<T>(
        Func<QuorateTransaction, CancellationToken, Task<T>> work, CancellationToken cancellationToken = default) =>
        Own.TransactAsync(work, cancellationToken);

    [Experimental("QUORATE001")]
    public override async Task<TransactionOutcome> GetOutcomeAsync(string transactionId, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(transactionId);
        var name = TransactionName.Parse(transactionId);
        var asking = Own.Of(Name).WithTimeoutAsync("", token => Transactions.QueryOutcomeAsync(name, generation: 0, token), cancellationToken);
        return await asking.ConfigureAwait(false) switch
        {
            true => TransactionOutcome.Happened,
            false => TransactionOutcome.Never,
            null => TransactionOutcome.Forgotten,
        };
    }
}
