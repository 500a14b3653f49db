using System.Collections.Concurrent;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Routes the calls of primitives to the partition that holds their names. The default group is always in the root. For other groups, the
/// first call asks the root, and so does the first call after the group was deleted.
/// </summary>
internal sealed class PartitionClient
{
    private readonly ConnectedClient _client;
    private readonly int _slot;

    /// <summary>Calls that a lost partition has returned, in their order, until the root's thread routes them again.</summary>
    private readonly ConcurrentQueue<PendingRoute> _returned = new();

    private volatile PartitionSession? _session;
    private volatile string? _listedName;
    private OutageGuard? _guard;

    /// <summary>Whether the group's storage is memory or mapped, so that a partition can be lost and begin again.</summary>
    private volatile bool _mayBeLost;

    /// <summary>The number of calls being routed through the root. Later calls take the same path, so that they cannot overtake.</summary>
    private int _routing;

    /// <summary>Creates the client of the root partition.</summary>
    public PartitionClient(ConnectedClient client, ConnectedGroup group)
        : this(client, group, slot: 0) => _session = client.Root;

    public PartitionClient(ConnectedClient client, ConnectedGroup group, int slot)
    {
        (_client, _slot, Group) = (client, slot, group);
        Calls = new DataCalls(this);
    }

    public ConnectedGroup Group { get; }

    /// <summary>Gets the group's name as the cluster spells it, or as the caller spelled it before the first call.</summary>
    public string GroupName => _listedName ?? Group.Name;

    /// <summary>Gets the partition's session, or null before the first call.</summary>
    public PartitionSession? Session => _session;

    public bool IsRoot => Group.Route is null;

    public bool IsOf(ConnectedClient client) => _client == client;

    public DataCalls Calls { get; }

    public FenceRegistrations Fences { get; } = new();

    public OutageGuard Guard => LazyInitializer.EnsureInitialized(ref _guard, () => new OutageGuard(this));

    public TimeSpan? OperationTimeout => _client.OperationTimeout;

    public int Generation => _client.Identity.Generation;

    public LossNotifier Losses => _client.Losses;

    /// <summary>Gets the connection that the next call depends on: that of its partition, or the root's while there is none.</summary>
    public PartitionSession Serving => _session is { HasEnded: false } session ? session : _client.Root;

    public ValueFormat Values => _client.Values;

    public ReadConsistency Reads => _client.Reads;

    /// <summary>
    /// Posts work from any thread. It runs in the partition's next turn once the route is known. If routing fails, the call receives
    /// <see cref="Call.OnUnavailable"/>. Returns false if the client has ended.
    /// </summary>
    public bool TryPost(Call call, Action<PartitionSession> work)
    {
        if (_session is { HasEnded: false } session && Volatile.Read(ref _routing) == 0) return TryPost(session, work);
        if (Group.Route is not { } route) return false;
        Interlocked.Increment(ref _routing);
        return _client.Root.TryPost(root =>
        {
            RouteReturned(root);
            Find(root, route, new PendingRoute(this, call, work));
        });
    }

    /// <summary>
    /// Posts a call again if its partition was lost or its cluster was replaced, so that it waits for the successor (partitions.md §4.6).
    /// The call must have had no effect and must hold nothing. Called on the thread that ends the call. If this returns true, the caller
    /// must forget <paramref name="at"/>, the session in which the call waited, before the call can end again.
    /// </summary>
    public bool TryRepost(PartitionSession? at, Call call, Action<PartitionSession> work)
    {
        if (at is not { Core.IsDeleted: true, Failure: null } || !(_mayBeLost || at.Core.IsReplaced) || _client.HasEnded) return false;
        at.WhenEnded(() =>
        {
            _returned.Enqueue(new PendingRoute(this, call, work));
            if (_client.Root.TryPost(RouteReturned)) return;
            while (_returned.TryDequeue(out var returned)) returned.Call.OnUnavailable("");
        });
        return true;
    }

    /// <summary>Posts the cleanup of a call whose caller stopped waiting. A call that was not routed yet is only forgotten.</summary>
    public void End(Call call, Action<PartitionSession> work)
    {
        if (Volatile.Read(ref _routing) == 0) _session?.TryPost(work);
        else _client.Root.TryPost(_ =>
        {
            if (!Group.Route!.Cancel(call)) _session?.TryPost(work);
        });
    }

    /// <summary>Runs a call that has no effect if canceled, and fails it after the operation timeout, naming the subject.</summary>
    public Task<T> WithTimeoutAsync<T>(string subject, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken) =>
        OperationTimeout is not { } timeout ? call(cancellationToken)
            : Deadline.RunAsync(timeout, call, () => throw TimedOut(subject, timeout), cancellationToken);

    /// <summary>Creates the error for a call that had no effect within its timeout. Any thread may call it.</summary>
    public Exception TimedOut(string subject, TimeSpan timeout)
    {
        var core = Serving.Core;
        return _client.HasEnded ? _client.Closed() : core.LoginError is { Length: > 0 } denied ? _client.NotAllowed(denied)
            : _client.NoAnswer(subject, timeout, core.LastError);
    }

    public void LogWorkFailed(string election, Exception failure) =>
        LogWork(3, $"the leader callback of the election \"{election}\" failed, so this client resigns and campaigns again: {failure}");

    /// <summary>Logs that a long-running worker must wait, for example for disk space, and will retry.</summary>
    public void LogWorkDelayed(string what, QuorateUnavailableException reason) => LogWork(2, $"{what}, and will retry: {reason.Message}");

    public void LogEntryLost(string text) => _client.Log.Log(LogEvent.ClientLost, 2, text);

    public void LogUndisposed(string text) => _client.Log.Log(LogEvent.ClientForgot, 2, text);

    public void LogSkipped(Exception unreadable, int level = 2) =>
        _client.Log.Log(LogEvent.ClientUnreadable, level, unreadable.Message + "  The client skips this entry.");

    public void LogWork(int level, string text) => _client.Log.Log(LogEvent.ClientWork, level, text);

    /// <summary>Creates the exception for a call whose client was closed or whose group no longer exists.</summary>
    public Exception Closed()
    {
        if (Group.Route is null || _client.HasEnded) return _client.Closed();
        return _session?.Failure is { } failure ? ConnectedClient.InternalError(failure)
            : _session is { Core.IsReplaced: true } ? QuorateClusterReplacedException.Of($"the group \"{Group.Name}\"")
            : new QuorateException($"The data of the group \"{Group.Name}\" was lost during this call. Either the group was deleted, "
                + "or it is not stored on disk and its members restarted.");
    }

    /// <summary>Creates the exception for a call that ended without an answer. The session is null if it was not routed yet.</summary>
    public Exception Unavailable(PartitionSession? at, string reason)
    {
        if (Group.Route is not { } route) return _client.Unavailable(reason);
        if (_client.HasEnded || at?.Core.IsClosed == true) return Closed();
        if (at is null) return Unrouted(route, reason);
        if (at.Core.LoginError is { Length: > 0 } denied) return _client.NotAllowed(denied);
        return new QuorateUnavailableException(FormattableString.Invariant(
            $"No member served the group \"{Group.Name}\" for {_client.SessionTimeout.TotalSeconds:0.###} s. ") +
            $"Last error: {(reason.Length > 0 ? reason : "no answer")}. A majority of the group's replicas must be running; "
                + "\"quorate groups\" lists the members that hold them.");
    }

    private Exception Unrouted(GroupRoute route, string reason) => route.LastFailure switch
    {
        RouteFailure.Missing => new NoGroupException(
            $"The group \"{Group.Name}\" does not exist. Create it with \"quorate groups create {Group.Name}\"."),
        RouteFailure.Deleting => new NoGroupException(
            $"The group \"{Group.Name}\" was deleted. Its name can be reused when \"quorate groups\" no longer lists it."),
        RouteFailure.Creating => new QuorateUnavailableException($"The group \"{Group.Name}\" is still being created" +
            $"{(reason.Length > 0 ? ": " + RefusalTexts.RewordPhrases(reason) : "")}. \"quorate groups\" shows the group's progress."),
        RouteFailure.Gossip => new GossipGroupException(
            $"The group \"{Group.Name}\" uses the gossip protocol and has no partitions. Use GetGossip or \"quorate gossip\"."),
        RouteFailure.NotAllowed => RefusalTexts.NotAllowed(reason),
        RouteFailure.Refused => new QuorateException($"Cannot look up the group \"{Group.Name}\": {reason}."),
        _ => _client.Unavailable(reason),
    };

    /// <summary>A call that may be posted again must never also be reported as not posted.</summary>
    private bool TryPost(PartitionSession session, Action<PartitionSession> work)
    {
        if (IsRoot) return session.TryPost(work);
        session.Deliver(work);
        return true;
    }

    /// <summary>Routes the calls that a lost partition has returned, so that no later call overtakes them. On the root's thread.</summary>
    private void RouteReturned(PartitionSession root)
    {
        if (_session is { HasEnded: true } over) over.Drain();
        while (_returned.TryDequeue(out var call))
        {
            Interlocked.Increment(ref _routing);
            Find(root, Group.Route!, call);
        }
    }

    /// <summary>Checks whether the partition is being created again. The root may still list a lost one.</summary>
    private bool IsBeingRecreated(GroupRow group) => PartitionIn(group).State != GroupState.Listed ||
        (group.Storage != GroupRow.Disk && _client.Find(NumberIn(group)) is { HasEnded: true, Core.IsDeleted: true });

    /// <summary>Routes a call. Called on the root's thread.</summary>
    private void Find(PartitionSession root, GroupRoute route, PendingRoute call)
    {
        if (route.Group is { } known && _client.Find(NumberIn(known)) is { HasEnded: true }) route.Group = null; // it was deleted
        root.Core.Routes.Find(route, call);
    }

    private int NumberIn(GroupRow group) => PartitionIn(group).Number;

    private GroupPartition PartitionIn(GroupRow group) => group.Partitions[GroupRow.PartitionOf(_slot, group.Partitions.Count)];

    /// <summary>A call that waits for the root to report its partition.</summary>
    private sealed class PendingRoute(PartitionClient to, Call call, Action<PartitionSession> work) : RoutedCall(call)
    {
        protected internal override bool MustWait(GroupRow group) => to.IsBeingRecreated(group);

        protected internal override void OnFound(GroupRow group)
        {
            to._listedName = group.Name;
            to._mayBeLost = group.Storage != GroupRow.Disk;
            var session = to._client.Open(to.NumberIn(group));
            if (session is not null) to._session = session;
            bool exists = session is not null && to.TryPost(session, work);
            OnEnded();
            if (!exists) Call.OnUnavailable("");
        }

        protected internal override void OnEnded() => Interlocked.Decrement(ref to._routing);
    }
}

/// <summary>Reports that a group does not exist. The HTTP API has a status code for it.</summary>
internal sealed class NoGroupException(string message) : QuorateException(message);

/// <summary>Reports that a gossip group was used like a group with partitions. The HTTP API has a status code for it.</summary>
internal sealed class GossipGroupException(string message) : QuorateException(message);
