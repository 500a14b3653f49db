using System.Diagnostics.CodeAnalysis;
using Quorate.Client;

namespace Quorate;

/// <summary>
/// Connects to a Quorate cluster and provides its locks, maps, queues and other primitives. Create one client for the whole application. It
/// is thread-safe, connects in the background, and fails over to another member automatically.
/// </summary>
/// <remarks>
/// <para>
/// By default, a call with a cancellation token waits through an outage until the token is canceled. A call without a token fails after the
/// session timeout. <see cref="QuorateClientOptions.OperationTimeout"/> sets a time limit for both kinds of call. The client retries
/// unanswered writes, and each write takes effect at most once. Any call that contacts the cluster can throw the following exceptions.
/// </para>
/// <para>
/// <see cref="QuorateUnavailableException"/>: no member answered in time, or the members are out of disk space or memory. The call had no
/// effect.
/// </para>
/// <para><see cref="QuorateOutcomeUnknownException"/>: a write was sent but not answered. It took effect once or not at all.</para>
/// <para><see cref="QuorateLostException"/>: the grant or fence that the call relied on is no longer held.</para>
/// <para><see cref="QuorateNotAllowedException"/>: authentication failed, or the user lacks a permission.</para>
/// <para><see cref="QuorateClusterReplacedException"/>: the cluster was wiped, recovered or restored during the call.</para>
/// <para><see cref="QuorateException"/>: the partition group does not exist, or was deleted during the call.</para>
/// <para>
/// <see cref="QuorateUnreadableException"/>: a value cannot be deserialized as the requested type. <see cref="NotSupportedException"/>: a
/// value would lose data if it were stored.
/// </para>
/// <para>
/// <see cref="ArgumentException"/> and <see cref="InvalidOperationException"/>: the client or the cluster rejected the request, for example
/// because it exceeds a limit.
/// </para>
/// <para>
/// <see cref="OperationCanceledException"/>: the caller's token was canceled. Nothing was acquired, but a write that was already sent may
/// still take effect.
/// </para>
/// <para><see cref="ObjectDisposedException"/>: the client was disposed.</para>
/// </remarks>
public abstract class QuorateClient : QuorateGroup, IAsyncDisposable, IDisposable
{
    /// <summary>
    /// The name of the client's <c>ActivitySource</c> and <c>Meter</c>. Pass it to OpenTelemetry's <c>AddSource</c> and <c>AddMeter</c>.
    /// </summary>
    public const string TelemetryName = "Quorate.Client";

    /// <summary>
    /// Creates a client from a connection string. The client connects in the background, so this method does not wait for the network.
    /// </summary>
    /// <param name="connectionString">
    /// Member addresses, optionally followed by options: <c>10.0.0.1:2181,10.0.0.2:2181;clientName=billing;sessionTimeout=10s</c>.
    /// </param>
    /// <returns>The client. Dispose it when the application stops.</returns>
    /// <exception cref="QuorateConfigurationException">An address or an option is invalid.</exception>
    public static QuorateClient Create(string connectionString) => Create(new QuorateClientOptions { ConnectionString = connectionString });

    /// <summary>Creates a client from a connection string and further options. The client connects in the background.</summary>
    /// <param name="connectionString">Member addresses, optionally followed by options.</param>
    /// <param name="configure">Sets the options that the connection string does not set.</param>
    /// <returns>The client. Dispose it when the application stops.</returns>
    /// <exception cref="QuorateConfigurationException">An address or an option is invalid.</exception>
    public static QuorateClient Create(string connectionString, Action<QuorateClientOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var options = new QuorateClientOptions { ConnectionString = connectionString };
        configure(options);
        return Create(options);
    }

    /// <summary>
    /// Creates a client from options. The client connects in the background, so this method does not wait for the network.
    /// </summary>
    /// <param name="options">The options. They are copied, so later changes have no effect.</param>
    /// <returns>The client. Dispose it when the application stops.</returns>
    /// <exception cref="QuorateConfigurationException">An address or an option is invalid.</exception>
    public static QuorateClient Create(QuorateClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new ConnectedClient(ConnectionString.Apply(options));
    }

    /// <summary>
    /// Waits until the client is connected. Calling this method is optional: use it to detect a wrong address at startup.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="QuorateUnavailableException">
    /// No member responded within <see cref="QuorateClientOptions.OperationTimeout"/>, if that option is set. A call without a cancellation
    /// token also throws this exception if no member responds within the session timeout.
    /// </exception>
    public virtual Task ConnectAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Gets a partition group, which has its own logs, leaders and replication protocol. This method does not contact the cluster.
    /// </summary>
    /// <param name="name">
    /// The case-insensitive name of a group that was created with <c>quorate groups create</c> or <see cref="Groups"/>. For the group
    /// <c>default</c>, you can use the client itself.
    /// </param>
    /// <returns>The group. If it does not exist, its operations throw <see cref="QuorateException"/>.</returns>
    public virtual QuorateGroup GetGroup(string name) => throw new NotSupportedException();

    /// <summary>
    /// Gets a gossip group, whose data is eventually consistent and stays available without a quorum. This method does not contact the
    /// cluster.
    /// </summary>
    /// <param name="name">The name of a group that was created with <c>quorate groups create NAME --protocol gossip</c>.</param>
    public virtual QuorateGossip GetGossip(string name) => throw new NotSupportedException();

    /// <summary>Determines whether a transaction committed. If the transaction is still in progress, this call aborts it.</summary>
    /// <remarks>
    /// If this call aborts the transaction, it returns <see cref="TransactionOutcome.Never"/>. The client that started the transaction then
    /// runs the transaction's callback again, under a new id.
    /// </remarks>
    /// <param name="transactionId">
    /// An id from <see cref="QuorateTransaction.GetIdAsync"/> or <see cref="QuorateOutcomeUnknownException.TransactionId"/>.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The outcome. The cluster keeps it for ten minutes after the transaction ends.</returns>
    /// <exception cref="ArgumentException"><paramref name="transactionId"/> is not a transaction id.</exception>
    public virtual Task<TransactionOutcome> GetOutcomeAsync(string transactionId, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Writes a backup of the whole cluster, which keeps serving. <c>quorate restore</c> creates a new cluster from it.</summary>
    /// <remarks>
    /// The backup contains every write that was acknowledged before the call, and never part of a transaction. If the call throws, discard
    /// what it has written. <see cref="QuorateClientOptions.OperationTimeout"/> does not apply. Once the stream is flushed, the web console
    /// shows this backup as the last one.
    /// </remarks>
    /// <param name="destination">
    /// The stream to write to, which stays open. If it can seek and is positioned at its end, a backup that loses a member starts again.
    /// </param>
    /// <param name="progress">Receives progress reports, unless it is <see langword="null"/>.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>A description of the backup.</returns>
    /// <exception cref="QuorateNotAllowedException">The user is not an administrator, or may not read all names.</exception>
    /// <exception cref="QuorateUnavailableException">A partition stayed unavailable, or the backup could not start again.</exception>
    public virtual Task<QuorateBackupResult> BackupAsync(
        Stream destination,
        IProgress<QuorateBackupProgress>? progress = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>Gets the API that creates, lists and deletes partition groups.</summary>
    public virtual QuorateGroups Groups => throw new NotSupportedException();

    /// <summary>Gets the API that lists and watches the cluster's members and clients.</summary>
    public virtual QuorateMembers Members => throw new NotSupportedException();

    /// <summary>Gets the API with which administrators list and end sessions, and break locks.</summary>
    public virtual QuorateSessions Sessions => throw new NotSupportedException();

    /// <summary>Gets the API that sends messages to other clients without storing them.</summary>
    public virtual QuorateMessages Messages => throw new NotSupportedException();

    /// <summary>
    /// Closes the client. Everything that it holds is released immediately, and the <see cref="Grant.Lost"/> token of each grant is
    /// canceled.
    /// </summary>
    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return default;
    }

    /// <summary>Calls <see cref="DisposeAsync"/>, and blocks until it has completed.</summary>
    [SuppressMessage("Usage", "CA1816", Justification = "DisposeAsync does it.")]
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
}

/// <summary>
/// Provides the primitives of a partition group. <see cref="QuorateClient"/> derives from this class and represents the group
/// <c>default</c>.
/// </summary>
/// <remarks>
/// Getting a primitive does not contact the cluster, and primitives need not be created or disposed. A name must be 1 to 512 bytes long in
/// UTF-8; any other name causes an <see cref="ArgumentException"/>. Each kind of primitive has its own namespace, so a lock and a semaphore
/// with the same name are unrelated.
/// </remarks>
public abstract class QuorateGroup
{
    /// <summary>Gets the name of the group.</summary>
    public virtual string Name => throw new NotSupportedException();

    /// <summary>Gets the value of <c>--group</c> in a suggested command, which is null for the default group.</summary>
    internal string? GroupOption => SuggestedCommand.GroupOption(Name);

    /// <summary>Gets the client's name, log and health, for libraries that are built on it.</summary>
    public virtual QuorateClientContext Context => throw new NotSupportedException();

    /// <summary>Gets a distributed lock that has one holder at a time.</summary>
    /// <param name="name">The name of the lock.</param>
    public virtual QuorateLock GetLock(string name) => throw new NotSupportedException();

    /// <summary>Gets a distributed lock that admits many readers or one writer.</summary>
    /// <param name="name">The name of the lock.</param>
    public virtual QuorateReaderWriterLock GetReaderWriterLock(string name) => throw new NotSupportedException();

    /// <summary>Gets a distributed semaphore that admits a limited number of holders.</summary>
    /// <param name="name">The name of the semaphore.</param>
    /// <param name="permits">
    /// The maximum number of holders. If clients pass different values, the semaphore uses the value of the client that most recently
    /// requested a permit. A rolling deployment can therefore change the limit. Lowering the limit does not revoke permits that are held.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="permits"/> is not positive.</exception>
    public virtual QuorateSemaphore GetSemaphore(string name, int permits) => throw new NotSupportedException();

    /// <summary>Gets an election that chooses one leader among its candidates.</summary>
    /// <param name="name">The name of the election.</param>
    /// <param name="candidate">
    /// The name that other clients see for this candidate, such as its address. The name can have at most 1,024 bytes. The default is
    /// <see cref="QuorateClientOptions.ClientName"/>.
    /// </param>
    public virtual QuorateElection GetElection(string name, string? candidate = null) => throw new NotSupportedException();

    /// <summary>Gets an assignment, which divides keys among the instances that run it.</summary>
    /// <param name="name">The name of the assignment, of at most 256 bytes.</param>
    /// <param name="address">The address that other clients see for this instance, of at most 1,024 characters.</param>
    public virtual QuorateAssignment GetAssignment(string name, string? address = null) =>
        new Client.Assignments.ConnectedAssignment(this, name, address);

    /// <summary>Gets a map whose entries are sorted by key.</summary>
    /// <typeparam name="TKey">
    /// The key type: a string, an integer, an enum, <see cref="Guid"/>, <see cref="DateOnly"/>, <see cref="DateTime"/>,
    /// <see cref="DateTimeOffset"/>, or a tuple of up to seven of these.
    /// </typeparam>
    /// <typeparam name="TValue">The value type. A byte array is stored as it is, and other values are serialized.</typeparam>
    /// <param name="name">The name of the map.</param>
    /// <exception cref="NotSupportedException"><typeparamref name="TKey"/> is not a supported key type.</exception>
    public virtual QuorateMap<TKey, TValue> GetMap<TKey, TValue>(string name)
        where TKey : notnull => throw new NotSupportedException();

    /// <summary>Gets a variable that holds a single versioned value.</summary>
    /// <param name="name">The name of the variable.</param>
    public virtual QuorateVariable<T> GetVariable<T>(string name) => throw new NotSupportedException();

    /// <summary>Gets a 64-bit counter that starts at 0.</summary>
    /// <param name="name">The name of the counter.</param>
    public virtual QuorateCounter GetCounter(string name) => throw new NotSupportedException();

    /// <summary>Gets a map of 64-bit counters. It supports the same key types as <see cref="GetMap"/>.</summary>
    /// <typeparam name="TKey">The key type.</typeparam>
    /// <param name="name">The name of the counter map.</param>
    /// <exception cref="NotSupportedException"><typeparamref name="TKey"/> is not a supported key type.</exception>
    public virtual QuorateCounterMap<TKey> GetCounterMap<TKey>(string name)
        where TKey : notnull => throw new NotSupportedException();

    /// <summary>Gets a list whose items are addressed by their index.</summary>
    /// <param name="name">The name of the list.</param>
    public virtual QuorateList<T> GetList<T>(string name) => throw new NotSupportedException();

    /// <summary>Gets a generator of unique 64-bit ids.</summary>
    /// <param name="name">The name of the generator.</param>
    public virtual QuorateIdGenerator GetIdGenerator(string name) => throw new NotSupportedException();

    /// <summary>Gets a work queue, which redelivers each item until a worker completes it.</summary>
    /// <param name="name">The name of the queue.</param>
    /// <param name="options">
    /// The retry settings for the items that workers take through the returned queue object, or <see langword="null"/> for the defaults.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    public virtual QuorateWorkQueue<T> GetWorkQueue<T>(string name, WorkQueueOptions? options = null) => throw new NotSupportedException();

    /// <summary>Gets a set of distinct items.</summary>
    /// <param name="name">The name of the set.</param>
    public virtual QuorateSet<T> GetSet<T>(string name)
        where T : notnull => throw new NotSupportedException();

    /// <summary>Gets a bounded first-in, first-out queue.</summary>
    /// <param name="name">The name of the queue.</param>
    /// <param name="capacity">
    /// The maximum number of items. If clients pass different values, the queue uses the value of the client that most recently tried to
    /// enqueue an item.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="capacity"/> is not positive.</exception>
    public virtual QuorateQueue<T> GetQueue<T>(string name, int capacity) => throw new NotSupportedException();

    /// <summary>Gets a barrier at which a number of participants wait for each other.</summary>
    /// <param name="name">The name of the barrier.</param>
    /// <param name="participants">
    /// The number of participants, from 1 to 1,000. If clients pass different values, the barrier uses the value of the client that most
    /// recently called <c>SignalAndWaitAsync</c>.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="participants"/> is not positive.</exception>
    public virtual QuorateBarrier GetBarrier(string name, int participants) => throw new NotSupportedException();

    /// <summary>Gets a countdown that releases all waiting callers when its count reaches zero.</summary>
    /// <param name="name">The name of the countdown.</param>
    /// <param name="initialCount">
    /// The starting count. If clients pass different values, the countdown uses the value of the first client that calls
    /// <c>SignalAsync</c>. To change the count after that, call <c>ResetAsync</c>.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="initialCount"/> is negative.</exception>
    public virtual QuorateCountdown GetCountdown(string name, long initialCount) => throw new NotSupportedException();

    /// <summary>
    /// Gets a map that holds a set of small values under each key. It supports the same key types as <see cref="GetMap"/>.
    /// </summary>
    /// <param name="name">The name of the multimap.</param>
    public virtual QuorateMultimap<TKey, TValue> GetMultimap<TKey, TValue>(string name)
        where TKey : notnull => throw new NotSupportedException();

    /// <summary>Gets an ordered topic, which delivers messages to all of its current subscribers in the same order.</summary>
    /// <param name="name">The name of the topic.</param>
    public virtual QuorateTopic<T> GetTopic<T>(string name) => throw new NotSupportedException();

    /// <summary>Gets a topic with the specified delivery guarantees.</summary>
    /// <param name="name">
    /// The name of the topic. A topic of kind <see cref="TopicKind.Quick"/> is also accessible through
    /// <see cref="QuorateClient.Messages"/>. In that API, a topic of the default group has the same name, and a topic of another group is
    /// named <c>GROUP/NAME</c>.
    /// </param>
    /// <param name="kind">The delivery guarantees.</param>
    public virtual QuorateTopic<T> GetTopic<T>(string name, TopicKind kind) => throw new NotSupportedException();

    /// <summary>Gets an append-only log of records.</summary>
    /// <param name="name">The name of the log.</param>
    public virtual QuorateLog<T> GetLog<T>(string name) => throw new NotSupportedException();

    /// <summary>Gets a tree of values that are addressed by paths.</summary>
    /// <param name="name">The name of the tree.</param>
    public virtual QuorateTree<T> GetTree<T>(string name) => throw new NotSupportedException();

    /// <summary>Gets an instance of a custom primitive, for requests of any type.</summary>
    /// <param name="kind">The name under which the members registered the primitive. It must not contain a slash.</param>
    /// <param name="name">The name of the instance.</param>
    public virtual QuorateCustom GetCustom(string kind, string name) => throw new NotSupportedException();

    /// <summary>Gets an instance of a custom primitive, whose requests and answers the compiler checks.</summary>
    /// <typeparam name="TRequest">The request type of the primitive's class.</typeparam>
    /// <typeparam name="TAnswer">The answer type of the primitive's class.</typeparam>
    /// <param name="kind">The name under which the members registered the primitive. It must not contain a slash.</param>
    /// <param name="name">The name of the instance.</param>
    public QuorateCustom<TRequest, TAnswer> GetCustom<TRequest, TAnswer>(string kind, string name) => new(GetCustom(kind, name));

    /// <summary>Lists the primitives that store data and that the user may read, ordered by kind and then by name.</summary>
    /// <remarks>The list is read in pages and is not a snapshot. An empty map or a free lock stores nothing, and is not listed.</remarks>
    /// <param name="prefix">The prefix of the names to list.</param>
    /// <param name="kind">The kind to list, or <see langword="null"/> for all kinds.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual IAsyncEnumerable<PrimitiveInfo> ListPrimitivesAsync(
        string prefix = "",
        QuoratePrimitiveKind? kind = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>Lists the holders and then the waiters of a lock, a reader-writer lock, a semaphore or an election.</summary>
    /// <remarks>Waiters are listed in order of arrival. A long list is read in pages and is not a snapshot.</remarks>
    /// <param name="kind">The kind of the primitive.</param>
    /// <param name="name">The name of the primitive.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="ArgumentException">This kind of primitive has no holders.</exception>
    public virtual IAsyncEnumerable<LockRequestInfo> ListLockRequestsAsync(
        QuoratePrimitiveKind kind,
        string name,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>Deletes all data of a primitive, including the dead letters of a work queue. A log keeps its last position.</summary>
    /// <remarks>A large primitive is deleted in several steps. If the call fails, some entries may remain; call it again.</remarks>
    /// <param name="kind">The kind of the primitive.</param>
    /// <param name="name">The name of the primitive.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if there was nothing to delete.</returns>
    /// <exception cref="InvalidOperationException">
    /// The primitive is a lock, semaphore, election or barrier that has holders or waiters, or an id generator, which would repeat its ids.
    /// </exception>
    public virtual Task<bool> DeletePrimitiveAsync(QuoratePrimitiveKind kind, string name, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Deletes a primitive like <see cref="DeletePrimitiveAsync"/>, and also the last position of a log or the highest id of an id
    /// generator, so that the name uses no memory.
    /// </summary>
    /// <remarks>Use it for names that are no longer needed. If the name is used again, its positions or ids repeat.</remarks>
    /// <param name="kind">The kind of the primitive.</param>
    /// <param name="name">The name of the primitive.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if there was nothing to delete.</returns>
    /// <exception cref="InvalidOperationException">A lock, semaphore, election or barrier has holders or waiters.</exception>
    public virtual Task<bool> PurgePrimitiveAsync(QuoratePrimitiveKind kind, string name, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Runs a callback as an optimistic transaction, and commits its writes atomically. If any data that the callback read has changed
    /// before the commit, the callback runs again.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Transactions are serializable. Read and write only through the callback's <see cref="QuorateTransaction"/>: a call on the map itself,
    /// or a nested transaction, is not part of the transaction, and can lose updates.
    /// </para>
    /// A transaction is cheapest within one partition. Names with the same prefix before a colon, such as <c>shop:orders</c> and
    /// <c>shop:mail</c>, share a partition. In a group that is partitioned by key, so do keys with the same tag, such as
    /// <c>{alice}cart</c> and <c>{alice}address</c>. If the callback throws, nothing is written.
    /// </remarks>
    /// <param name="work">
    /// The function that reads and writes through the transaction. It may run several times, so it should have no other side effects.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The callback's result, from the run that committed.</returns>
    /// <exception cref="QuorateOutcomeUnknownException">
    /// The commit was not answered. The transaction took effect either completely or not at all. To find out which, see
    /// <see cref="QuorateClient.GetOutcomeAsync"/>.
    /// </exception>
    /// <exception cref="QuorateLostException">
    /// The callback used a fenced view whose grant is no longer held. Nothing was written.
    /// </exception>
    public virtual Task<T> TransactAsync<T>(
        Func<QuorateTransaction, CancellationToken, Task<T>> work,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>
    /// Runs an optimistic transaction that returns no result. See <see cref="TransactAsync{T}"/> for guarantees and exceptions.
    /// </summary>
    /// <param name="work">
    /// The function that reads and writes through the transaction. It may run several times, so it should have no other side effects.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public Task TransactAsync(Func<QuorateTransaction, CancellationToken, Task> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        return TransactAsync<bool>(
            async (transaction, token) =>
            {
                await work(transaction, token).ConfigureAwait(false);
                return true;
            },
            cancellationToken
        );
    }
}
