using System.Diagnostics.CodeAnalysis;
using Quorate.Client;

namespace Quorate;

/// <summary>
/// The one object that an application keeps. It connects by itself, goes to another member by itself, and may be used from any thread.
/// </summary>
public abstract class QuorateClient : QuorateGroup, IAsyncDisposable, IDisposable
{
    /// <summary>The name of the client's ActivitySource and of its Meter, for AddSource and AddMeter.</summary>
    public const string TelemetryName = "Quorate.Client";

    /// <summary>"10.0.0.1:2181,10.0.0.2:2181", then options by their names: ";clientName=billing;sessionTimeout=10s".</summary>
    public static QuorateClient Create(string connectionString) => Create(new QuorateClientOptions { ConnectionString = connectionString });

    /// <summary>Returns at once, whether there are members or not. The options are copied.</summary>
    public static QuorateClient Create(QuorateClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new ConnectedClient(ConnectionString.Apply(options));
    }

    /// <summary>Only for those who want a wrong address to fail now and not at the first use.</summary>
    public virtual Task ConnectAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Another partition group, with logs and a protocol of its own: "quorate groups create NAME" makes one. Costs nothing and asks
    /// nobody. The client itself is the group "default".
    /// </summary>
    public virtual QuorateGroup GetGroup(string name) => throw new NotSupportedException();

    /// <summary>
    /// Data that every member changes at once, also when it is cut off: "quorate groups create NAME --protocol gossip" makes such a group.
    /// It promises much less than others do, and so has an interface of its own.
    /// </summary>
    [Experimental("QUORATE001")]
    public virtual QuorateGossip GetGossip(string name) => throw new NotSupportedException();

    /// <summary>
    /// What became of a transaction whose id was written down (<see cref="QuorateTransaction.GetIdAsync"/>), or came with a
    /// <see cref="QuorateOutcomeUnknownException"/>. The question ends one that is still under way: its outcome is Never, and its
    /// work runs again.
    /// </summary>
    [Experimental("QUORATE001")]
    public virtual Task<TransactionOutcome> GetOutcomeAsync(string transactionId, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Makes, lists and deletes groups.</summary>
    [Experimental("QUORATE001")]
    public virtual QuorateGroups Groups => throw new NotSupportedException();

    /// <summary>Who is there, members and clients: a hint.</summary>
    [Experimental("QUORATE001")]
    public virtual QuorateMembers Members => throw new NotSupportedException();

    /// <summary>Messages to other clients, which nobody stores.</summary>
    [Experimental("QUORATE001")]
    public virtual QuorateMessages Messages => throw new NotSupportedException();

    /// <summary>Gives back at once whatever is held, and fires its Lost.</summary>
    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return default;
    }

    /// <summary>Calls <see cref="DisposeAsync"/>, and blocks until it has completed.</summary>
    [SuppressMessage("Usage", "CA1816", Justification = "DisposeAsync does it.")]
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
}

/// <summary>Where primitives live. A name belongs to its kind: a lock and a semaphore of one name do not know of each other.</summary>
public abstract class QuorateGroup
{
    public virtual string Name => throw new NotSupportedException();

    /// <summary>Costs nothing and asks nobody; the first operation does.</summary>
    public virtual QuorateLock GetLock(string name) => throw new NotSupportedException();

    public virtual QuorateReaderWriterLock GetReaderWriterLock(string name) => throw new NotSupportedException();

    /// <summary>The number that was said last counts, so a rolling deployment can change it.</summary>
    public virtual QuorateSemaphore GetSemaphore(string name, int permits) => throw new NotSupportedException();

    /// <summary>The candidate is what the others see of this one, an address for instance; by default the client's name.</summary>
    public virtual QuorateElection GetElection(string name, string? candidate = null) => throw new NotSupportedException();

    /// <summary>
    /// Gets a sorted map. Keys are strings, integers, enums, Guid, DateOnly, DateTime, DateTimeOffset, or tuples of these. Values go
    /// through the serializer, except for byte[].
    /// </summary>
    public virtual QuorateMap<TKey, TValue> GetMap<TKey, TValue>(string name) where TKey : notnull => throw new NotSupportedException();

    public virtual QuorateVariable<T> GetVariable<T>(string name) => throw new NotSupportedException();

    public virtual QuorateCounter GetCounter(string name) => throw new NotSupportedException();

    public virtual QuorateIdGenerator GetIdGenerator(string name) => throw new NotSupportedException();

    /// <summary>Values: whatever the serializer takes; byte[] as it is. The options hold for what is taken through this object.</summary>
    public virtual QuorateWorkQueue<T> GetWorkQueue<T>(string name, WorkQueueOptions? options = null) => throw new NotSupportedException();

    /// <summary>Items: what a map has as keys, sorted as they are; else whatever the serializer takes.</summary>
    [Experimental("QUORATE001")]
    public virtual QuorateSet<T> GetSet<T>(string name) where T : notnull => throw new NotSupportedException();

    /// <summary>The capacity that was said last counts.</summary>
    [Experimental("QUORATE001")]
    public virtual QuorateQueue<T> GetQueue<T>(string name, int capacity) => throw new NotSupportedException();

    /// <summary>So many take part; up to a thousand.</summary>
    [Experimental("QUORATE001")]
    public virtual QuorateBarrier GetBarrier(string name, int participants) => throw new NotSupportedException();

    /// <summary>Begins at this number: what the first one says that signals counts, until somebody resets it.</summary>
    [Experimental("QUORATE001")]
    public virtual QuorateCountdown GetCountdown(string name, long initialCount) => throw new NotSupportedException();

    [Experimental("QUORATE001")]
    public virtual QuorateMultimap<TKey, TValue> GetMultimap<TKey, TValue>(string name) where TKey : notnull =>
        throw new NotSupportedException();

    [Experimental("QUORATE001")]
    public virtual QuorateTopic<T> GetTopic<T>(string name) => throw new NotSupportedException();

    /// <summary>
    /// A quick topic is that of <see cref="QuorateClient.Messages"/> with this name; in another group than the client's own it is called
    /// GROUP/NAME there.
    /// </summary>
    [Experimental("QUORATE001")]
    public virtual QuorateTopic<T> GetTopic<T>(string name, TopicKind kind) => throw new NotSupportedException();

    [Experimental("QUORATE001")]
    public virtual QuorateLog<T> GetLog<T>(string name) => throw new NotSupportedException();

    [Experimental("QUORATE001")]
    public virtual QuorateTree<T> GetTree<T>(string name) => throw new NotSupportedException();

    /// <summary>An instance of your own primitive: its kind is registered at the members.</summary>
    [Experimental("QUORATE001")]
    public virtual QuorateCustom GetCustom(string kind, string name) => throw new NotSupportedException();

    /// <summary>
    /// Runs the work, and again until what it has read is still so; then all that it has written happens at once. It costs least where
    /// names share a partition: those with the same word before a colon always do, as "shop:orders" and "shop:mail".
    /// </summary>
    [Experimental("QUORATE001")]
    public virtual Task<T> TransactAsync<T>(
        Func<QuorateTransaction, CancellationToken, Task<T>> work, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Runs a transaction whose work has no result. It is otherwise the same as the overload that has one.</summary>
    [Experimental("QUORATE001")]
    public Task TransactAsync(Func<QuorateTransaction, CancellationToken, Task> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        return TransactAsync<bool>(async (transaction, token) =>
        {
            await work(transaction, token).ConfigureAwait(false);
            return true;
        }, cancellationToken);
    }
}
