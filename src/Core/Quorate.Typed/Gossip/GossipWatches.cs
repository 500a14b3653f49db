using Quorate.Primitives.Convergent;

namespace Quorate.Typed.Gossip;

/// <summary>Holds the waiting watches of one gossip group by primitive, and passes each change through that index once.</summary>
internal sealed class GossipWatches(string group, ConvergentCore core, TurnMeter meter)
{
    private readonly WaitTable _table = new(meter);

    /// <summary>The position of the first change that has not been passed through the index.</summary>
    private long _position = core.State.Changed.End;

    private TurnMeter.Claim _claim;
    private bool _isGone;

    public ConvergentCore Core => core;
    public bool IsEmpty => _table.Count == 0;
    public long NextWake => !IsEmpty && _position < core.State.Changed.End ? 0 : _table.NextWake;

    /// <summary>Adds a watch that has seen all changes, or that waits for its client to read.</summary>
    public void Add(GossipWatch watch)
    {
        if (IsEmpty)
            _position = core.State.Changed.End;
        watch.IsCurrent = watch.Position == core.State.Changed.End;
        _table.Add(watch, watch.Scope);
        watch.Registration = (this, watch.Client.Watches.AddLast(watch));
    }

    public void Remove(GossipWatch watch)
    {
        _table.Remove(watch);
        watch.Client.Watches.Remove(watch.Registration.InClient);
    }

    /// <summary>Answers the watches that have changes or have timed out, as far as the meter allows.</summary>
    public void Poll(GossipGroups groups, Instant now)
    {
        ReleaseChanged();
        if (!_isGone && groups.Find(group) != core)
        {
            _isGone = true; // the group has failed or was deleted, so its clients must not wait for their deadlines
            _table.ReleaseAll(_position);
        }
        while (_table.NextDue(now.Micros) is GossipWatch watch && meter.MayStep(TurnActivity.CatchingUp, ref _claim))
        {
            Remove(watch);
            if (watch.IsCurrent)
                watch.Position = Math.Max(watch.Position, watch.ReleasedAt ?? _position);
            if (!watch.TryAnswer(groups, now))
                Add(watch);
        }
        meter.EndStep();
    }

    private void ReleaseChanged()
    {
        var changed = core.State.Changed;
        if (!IsEmpty && !changed.Has(_position))
        {
            _table.ReleaseAll(_position); // they will find that changes are lost
            _position = changed.End;
        }
        for (; !IsEmpty && _position < changed.End; _position++)
            _table.Release(ScopeOf(changed[_position]), _position);
    }

    /// <summary>Gets the kind, the name and the zero byte with which a key begins.</summary>
    private static ReadOnlySpan<byte> ScopeOf(ReadOnlySpan<byte> key) => key[..(key.IndexOf((byte)0) + 1)];
}
