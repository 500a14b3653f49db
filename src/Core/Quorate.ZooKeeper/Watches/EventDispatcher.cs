using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>
/// Passes the tree's events through the <see cref="WatchTable"/> in log order (turns.md §6). It normally does so while an event is applied,
/// but falls behind when the meter refuses. Changes of watches then queue behind the events, so that each event finds the watches that
/// existed when it happened.
/// </summary>
internal sealed class EventDispatcher(ZooKeeperFrontend frontend, TurnMeter meter)
{
    /// <summary>The memory of a pending item, without its frame.</summary>
    private const int ItemBytes = 96;

    private readonly Queue<Item> _pending = new();
    private readonly ByteWriter _frame = new(256);
    private EventBlock _block = new(frontend.Shares.Backlog);
    private long _pendingBytes;
    private bool _hasBegunFirst;

    /// <summary>An event, or a change of watches that has an empty frame.</summary>
    private readonly record struct Item(EventBlock Block, int Index, int Type, AccessList Access, Action? Change)
    {
        public ReadOnlySpan<byte> Frame => Block[Index];
    }

    /// <summary>Gets the number of the next item.</summary>
    public long End { get; private set; }

    /// <summary>Gets the number below which every event has been written or queued for all its connections.</summary>
    public long Dispatched => End - _pending.Count;

    public bool IsBehind => _pending.Count > 0;

    public bool IsCongested => _pendingBytes > frontend.Shares.Backlog.MaxLagBytes;

    public void Add(int type, ReadOnlySpan<byte> path, long zxid, int access)
    {
        bool wasBehind = IsBehind;
        if (!wasBehind && !(_hasBegunFirst = frontend.Watches.BeginFire(type, path)))
            return;
        _frame.Clear();
        ZooKeeperFrontend.WriteEvent(_frame, type, path, zxid);
        Enqueue(_frame.Written, type, frontend.Tree.ListOf(access), null);
        if (!wasBehind)
            Continue();
    }

    /// <summary>Changes watches after the pending events. Call it only while <see cref="IsBehind"/>.</summary>
    public void Defer(Action change) => Enqueue([], 0, default, change);

    /// <summary>Dispatches as much as the meter allows.</summary>
    public void Continue()
    {
        var enclosing = meter.Current;
        while (_pending.TryPeek(out var first) && meter.MayStep(TurnActivity.Notifying) && TryDispatch(first))
        {
            _pendingBytes -= ItemBytes + first.Frame.Length;
            _pending.Dequeue().Block.Release();
            _hasBegunFirst = false;
        }
        meter.Resume(enclosing);
    }

    private void Enqueue(ReadOnlySpan<byte> frame, int type, in AccessList access, Action? change)
    {
        meter.Spend(Work.Lookup + frame.Length);
        if (!_block.HasSpace)
            _block = new(frontend.Shares.Backlog);
        _pending.Enqueue(new(_block, _block.Add(End++, frame), type, access, change));
        _pendingBytes += ItemBytes + frame.Length;
    }

    /// <returns><see langword="false"/> if the meter has stopped the event before its last watch.</returns>
    private bool TryDispatch(in Item item)
    {
        item.Change?.Invoke();
        if (
            item.Change is not null
            || !(_hasBegunFirst || frontend.Watches.BeginFire(item.Type, ZooKeeperFrontend.PathOfEvent(item.Frame)))
        )
            return true;
        _hasBegunFirst = true;
        while (frontend.Watches.FireNext(out int slot))
        {
            if (slot >= 0 && frontend.Slots[slot] is { } client && client.MayReceiveEvent(item.Access))
                client.SendEvent(item.Block, item.Index, isLate: IsLate);
            bool mayContinue = meter.MayStep(TurnActivity.Notifying);
            Mutants.Swap(Mutant.WatchersIgnoreMeter, ref mayContinue, true);
            if (!mayContinue)
                return false;
        }
        return true;
    }

    /// <summary>
    /// Gets whether events are only queued for their connections. That is cheaper than writing them, so the connections that get none of
    /// them wait less.
    /// </summary>
    private bool IsLate => _pending.Count > 1;
}
