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

    internal bool IsDequeued { get; set; }

    /// <summary>Determines whether the call must keep waiting because its partition is being created again.</summary>
    protected internal virtual bool MustWait(GroupRow group) => false;

    protected internal abstract void OnFound(GroupRow group);

    /// <summary>Reports that the call will not be routed. If its caller still waits, the reason is reported afterward.</summary>
    protected internal abstract void OnEnded();
}

/// <summary>
/// Caches the partitions of a group (partitions.md §1) and holds the calls that wait for them. The root is queried when a call needs them,
/// and repeatedly while the group is being created. Only the root partition's core uses this class.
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
        _waiting.AddLast(call);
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
            node.Value.IsDequeued = true;
            _waiting.Remove(node);
            node.Value.OnEnded();
            return true;
        }
        return false;
    }

    /// <summary>Routes the waiting calls. Returns false if some must keep waiting.</summary>
    internal bool RouteCalls(GroupRow group)
    {
        Group = group;
        for (int left = _waiting.Count; left > 0 && TryTake(out var call); left--)
        {
            if (call.MustWait(group))
                Requeue(call);
            else
                call.OnFound(group);
        }
        return _waiting.Count == 0;
    }

    private void Requeue(RoutedCall call)
    {
        call.IsDequeued = false;
        _waiting.AddLast(call);
    }

    internal void FailAll(RouteFailure end, string reason)
    {
        LastFailure = end;
        while (TryTake(out var call))
            Fail(call, reason);
    }

    /// <summary>Fails the calls whose deadline has passed. The error says why the root does not respond, or is empty.</summary>
    internal void FailExpired(long now, string connectionError)
    {
        while (NextDeadline <= now)
        {
            var late = _byDeadline.Dequeue();
            late.IsDequeued = true;
            _waiting.Remove(late);
            LastFailure = PendingReason is null || connectionError.Length > 0 ? RouteFailure.Unavailable : RouteFailure.Creating;
            Fail(late, LastFailure == RouteFailure.Creating ? PendingReason! : connectionError);
        }
    }

    /// <summary>Fails a call that has left the queue.</summary>
    internal void Fail(RoutedCall call, RouteFailure end)
    {
        LastFailure = end;
        Fail(call, "");
    }

    private static void Fail(RoutedCall call, string reason)
    {
        call.OnEnded();
        call.Call.OnUnavailable(reason);
    }

    private bool TryTake(out RoutedCall call)
    {
        call = _waiting.First?.Value!;
        if (call is null)
            return false;
        _waiting.RemoveFirst();
        return call.IsDequeued = true;
    }
}
