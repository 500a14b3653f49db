using Quorate.Primitives;

namespace Quorate.Typed;

/// <summary>
/// Delivers the changes of one partition to its follows in log order. The last change of each version in a range is marked, so that a
/// client can tell when the version is complete (primitives.md §6).
/// </summary>
internal sealed class FollowFeed
{
    private readonly List<FollowedRange> _found = [];
    private readonly List<FollowedRange> _held = [];

    public FollowFeed(ChangeHistory history)
    {
        Recent = history.Recent;
        Follows = new RowFollows(history);
        history.BeforeVersion = CompleteVersion;
    }

    public RecentChanges Recent { get; }
    public RowFollows Follows { get; }

    public void Add(in RowChange change)
    {
        if (change.Position is not { } position)
            return;
        _found.Clear();
        Follows.Find(change, _found);
        foreach (var range in _found)
        {
            if (range.Held >= 0)
                Deliver(range, isLast: false);
            else
                _held.Add(range);
            range.Held = position;
        }
    }

    /// <summary>Ends the version that was applied last. Afterward every follow has received all of it, or is late.</summary>
    public void CompleteVersion()
    {
        foreach (var range in _held)
        {
            Deliver(range, isLast: true);
            range.Held = -1;
        }
        _held.Clear();
    }

    private void Deliver(FollowedRange range, bool isLast)
    {
        // One version may change more rows than the recent changes hold, so the held change may have been dropped.
        var frame = Recent.Has(range.Held) ? Recent.FrameAt(range.Held) : default;
        for (int i = 0; i < range.Follows.Count; )
        {
            var follow = range.Follows[i];
            follow.Client.Notify(follow, range.Held, frame, isLast);
            if (follow.ListIndex == i)
                i++; // otherwise it became late, and another follow has moved to this index
        }
    }
}
