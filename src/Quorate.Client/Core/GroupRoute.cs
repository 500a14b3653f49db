using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>The reasons why a group could not be resolved.</summary>
internal enum RouteFailure : byte
{
    /// <summary>The root partition does not respond.</summary>
    Unavailable,

    /// <summary>The group is still being created.</summary>
    Creating,

    Missing,

    /// <summary>The group is being deleted, and its name is not yet available.</summary>
    Deleting,

    /// <summary>The client's user lacks permission.</summary>
    NotAllowed,

    /// <summary>The members rejected the query, for example because they do not support groups.</summary>
    Refused,

    /// <summary>It is a gossip group, which has no partitions.</summary>
    Gossip,

    /// <summary>The call was planned for a group that has been deleted and created again since.</summary>
    Recreated,
}

/// <summary>A call that waits until the partition of its primitive is known.</summary>
internal abstract class RoutedCall(Call call)
{
    public Call Call => call;

    /// <summary>Gets or sets the deadline, in monotonic microseconds.</summary>
    internal long Deadline { get; set; } = Instant.Never;

    /// <summary>Gets or sets when the call stops waiting for a declared group that is not in the catalog.</summary>
    internal long? DeclaredDeadline { get; set; }

    internal LinkedListNode<RoutedCall>? Node { get; set; }

    internal bool IsDequeued => Node?.List is null;

    /// <summary>Determines whether the call must keep waiting because its partition is being created again.</summary>
    protected internal virtual bool MustWait(GroupRow group) => false;

    protected internal abstract void OnFound(GroupRow group);

    /// <summary>Reports that the call will not be routed.</summary>
    protected internal abstract void OnEnded();
}

/// <summary>
/// Caches the partitions of a group (partitions.md §1) and holds the calls that wait for them. The root is queried when a call needs them,
/// and repeatedly while the group is being created. Only the root partition's core uses this class. A call leaves the queue only after its
/// callback has returned, so that an exception cannot lose it.
/// </summary>
internal sealed class GroupRoute(string name)
{
    private readonly LinkedList<RoutedCall> _waiting = new();
    private readonly Queue<RoutedCall> _byDeadline = new();

    public string Name => name;

    /// <summary>Gets or sets the last known state of the group, or null if it must be queried.</summary>
    public GroupRow? Group { get; set; }

    /// <summary>Gets why waiting calls last failed.</summary>
    public RouteFailure LastFailure { get; private set; }

    public bool HasCalls => _waiting.Count > 0;

    /// <summary>Gets or sets the time of the next query, or <see cref="Instant.Never"/> while one is pending.</summary>
    internal long NextQueryAt { get; set; } = Instant.Never;

    /// <summary>Gets or sets what the creation of the group waits for, or null if the root has not reported it as being created.</summary>
    internal string? PendingReason { get; set; }

    internal long NextDeadline
    {
        get
        {
            while (_byDeadline.TryPeek(out var over) && over.IsDequeued)
                _byDeadline.Dequeue();
            return _byDeadline.TryPeek(out var first) ? first.Deadline : Instant.Never;
        }
    }

    internal void Add(RoutedCall call)
    {
        _byDeadline.EnsureCapacity(_byDeadline.Count + 1);
        call.Node = _waiting.AddLast(call);
        if (call.Deadline != Instant.Never)
            _byDeadline.Enqueue(call);
    }

    /// <summary>Removes a canceled call. Returns false if it is not waiting here.</summary>
    internal bool Cancel(Call call)
    {
        for (var node = _waiting.Last; node is not null; node = node.Previous)
        {
            if (node.Value.Call != call)
                continue;
            Dequeue(node.Value);
            node.Value.OnEnded();
            return true;
        }
        return false;
    }

    /// <summary>Routes the waiting calls. Returns false if some must keep waiting.</summary>
    internal bool RouteCalls(GroupRow group)
    {
        Group = group;
        foreach (var call in _waiting.ToArray())
        {
            if (call.IsDequeued || call.MustWait(group))
                continue;
            call.OnFound(group);
            Dequeue(call);
        }
        return _waiting.Count == 0;
    }

    internal void FailAll(RouteFailure end, string reason)
    {
        LastFailure = end;
        while (_waiting.First?.Value is { } call)
            Fail(call, reason);
    }

    /// <summary>Fails the calls whose deadline has passed. The error says why the root does not respond, or is empty.</summary>
    internal void FailExpired(long now, string connectionError)
    {
        while (NextDeadline <= now)
        {
            var late = _byDeadline.Peek();
            LastFailure = PendingReason is null || connectionError.Length > 0 ? RouteFailure.Unavailable : RouteFailure.Creating;
            Fail(late, LastFailure == RouteFailure.Creating ? PendingReason! : connectionError);
        }
    }

    /// <summary>Lets the calls wait for a declared group. Even one with a token times out: the leader may never create it.</summary>
    internal void WaitForDeclared(long now, long timeoutMicros)
    {
        PendingReason = "it is declared in a member's settings, and the leader creates it when all members run with that declaration";
        foreach (var call in _waiting.ToArray())
        {
            call.DeclaredDeadline ??= now + timeoutMicros;
            if (call.IsDequeued || call.DeclaredDeadline > now)
                continue;
            LastFailure = RouteFailure.Creating;
            Fail(call, PendingReason);
        }
    }

    internal void Fail(RoutedCall call, RouteFailure end)
    {
        LastFailure = end;
        Fail(call, "");
    }

    private void Fail(RoutedCall call, string reason)
    {
        call.Call.OnUnavailable(reason);
        call.OnEnded();
        Dequeue(call);
    }

    private void Dequeue(RoutedCall call)
    {
        if (!call.IsDequeued)
            _waiting.Remove(call.Node!);
    }
}
