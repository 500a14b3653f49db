using Quorate.Primitives;

namespace Quorate.Typed;

/// <summary>Delivers the changes of one partition, while they are applied, to the follows that are not late.</summary>
internal sealed class FollowFeed
{
    private readonly ChangeHistory _history;
    private readonly TurnMeter _meter;

    public FollowFeed(ChangeHistory history, TurnMeter meter)
    {
        (_history, _meter) = (history, meter);
        Live = new FollowIndex(meter, Deliver);
        history.BeforeVersion = CompleteVersion;
    }

    public RecentChanges Recent => _history.Recent;

    /// <summary>Gets the follows that are confirmed and not late.</summary>
    public FollowIndex Live { get; private set; }

    public int Count { get; private set; }

    /// <summary>Creates a follow that is in no index yet.</summary>
    public RowFollow Add(ConnectionFollows client, long id, FollowedRange range, long applied)
    {
        Count++;
        return new RowFollow(client, id, range, _history.AddFollow(range.PrimitiveId, applied));
    }

    public void Remove(RowFollow follow)
    {
        follow.IsRemoved = true;
        Count--;
        _history.RemoveFollow(follow.History);
        if (follow.Index is { StoppedAt: null } index)
            index.Remove(follow);
    }

    /// <summary>Passes a change to the live follows.</summary>
    /// <returns><see langword="false"/> if it affects too many follows for one step. All follows of the partition are then late.</returns>
    public bool TryPass(in RowChange change)
    {
        Live.Pass(change, Math.Max(1, _meter.Budget / 2 / Work.Change));
        if (Live.StoppedAt is null)
            return true;
        Live = new FollowIndex(_meter, Deliver);
        return false;
    }

    /// <summary>Ends the version that was applied last. Afterward every follow has received all of it, or is late.</summary>
    public void CompleteVersion() => Live.CompleteVersion();

    private void Deliver(FollowedRange range, bool isLast)
    {
        var enclosing = _meter.Current;
        // One version may change more rows than the recent changes hold, so the held change may have been dropped.
        var frame = Recent.Has(range.Held) ? Recent.FrameAt(range.Held) : default;
        for (int i = 0; i < range.Follows.Count; )
        {
            var follow = range.Follows[i];
            follow.Client.Notify(follow, range.Held, frame, isLast);
            if (follow.ListIndex == i)
                i++; // otherwise it became late, and another follow has moved to this index
        }
        _meter.Resume(enclosing);
    }
}
