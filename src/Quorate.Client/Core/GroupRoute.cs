using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Why it is not known where the names of a group live.</summary>
internal enum RouteEnd : byte
{
    /// <summary>The root does not answer.</summary>
    Silent,

    /// <summary>The group is still being made.</summary>
    Making,

    /// <summary>There is no such group.</summary>
    Missing,

    /// <summary>It was deleted, and its name is not free yet.</summary>
    Leaving,

    /// <summary>This client's user may not know.</summary>
    NotAllowed,

    /// <summary>The members do not know what a group is.</summary>
    Refused,

    /// <summary>It is a gossip group, which has no partitions.</summary>
    Gossip,
}

/// <summary>A call that waits to hear where its name lives.</summary>
internal abstract class RoutedCall(Call call)
{
    public Call Call => call;

    /// <summary>Monotone microseconds.</summary>
    internal long Until { get; set; } = Instant.Never;

    internal bool IsOver { get; set; }

    /// <summary>Its names are in a partition that is just being made again: the call waits, as for a group that is being made.</summary>
    protected internal virtual bool IsHeldUp(GroupRow group) => false;

    protected internal abstract void OnFound(GroupRow group);

    /// <summary>It never goes on. Its call is told why afterwards, if anybody still waits for it.</summary>
    protected internal abstract void OnEnded();
}

/// <summary>
/// Where the names of a group live (partitions.md §1), and the calls that wait to hear it. The root is asked when a call needs it, and
/// again while the group is being made. It belongs to the core of the client's session with the root.
/// </summary>
internal sealed class GroupRoute(string name)
{
    private readonly LinkedList<RoutedCall> _waiting = new();
    private readonly Queue<RoutedCall> _impatient = new(); // in the order of their ends

    public string Name => name;

    /// <summary>The group as it was heard of last; null: it must be asked for.</summary>
    public GroupRow? Group { get; set; }

    /// <summary>Why the last calls ended that waited.</summary>
    public RouteEnd End { get; private set; }

    public bool HasCalls => _waiting.Count > 0;

    /// <summary>Monotone microseconds at which the root is asked again; Never: it is being asked.</summary>
    internal long AskAt { get; set; } = Instant.Never;

    /// <summary>What a group waits for that is being made, as the root said last; null: the root has not said that it is.</summary>
    internal string? Trouble { get; set; }

    internal long NextEnd
    {
        get
        {
            while (_impatient.TryPeek(out var over) && over.IsOver) _impatient.Dequeue();
            return _impatient.TryPeek(out var first) ? first.Until : Instant.Never;
        }
    }

    internal void Add(RoutedCall call)
    {
        _waiting.AddLast(call);
        if (call.Until != Instant.Never) _impatient.Enqueue(call);
    }

    /// <summary>Its caller waits no more. False: it does not wait here.</summary>
    internal bool Forget(Call call)
    {
        for (var node = _waiting.Last; node is not null; node = node.Previous)
        {
            if (node.Value.Call != call) continue;
            node.Value.IsOver = true;
            _waiting.Remove(node);
            node.Value.OnEnded();
            return true;
        }
        return false;
    }

    /// <summary>False: some calls still wait.</summary>
    internal bool GoOn(GroupRow group)
    {
        Group = group;
        for (int left = _waiting.Count; left > 0 && TryTake(out var call); left--)
        {
            if (call.IsHeldUp(group)) Wait(call);
            else call.OnFound(group);
        }
        return _waiting.Count == 0;
    }

    private void Wait(RoutedCall call)
    {
        call.IsOver = false;
        _waiting.AddLast(call);
    }

    internal void EndAll(RouteEnd end, string reason)
    {
        End = end;
        while (TryTake(out var call)) Tell(call, reason);
    }

    /// <param name="now">Monotone microseconds.</param>
    /// <param name="silence">Why the root does not answer; empty: it does.</param>
    internal void EndLate(long now, string silence)
    {
        while (NextEnd <= now)
        {
            var late = _impatient.Dequeue();
            late.IsOver = true;
            _waiting.Remove(late);
            End = Trouble is null || silence.Length > 0 ? RouteEnd.Silent : RouteEnd.Making;
            Tell(late, End == RouteEnd.Making ? Trouble! : silence);
        }
    }

    private static void Tell(RoutedCall call, string reason)
    {
        call.OnEnded();
        call.Call.OnUnavailable(reason);
    }

    private bool TryTake(out RoutedCall call)
    {
        call = _waiting.First?.Value!;
        if (call is null) return false;
        _waiting.RemoveFirst();
        return call.IsOver = true;
    }
}
