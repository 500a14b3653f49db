using Quorate.Primitives;
using Quorate.Runtime.Frontends;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Records the changes of one partition and delivers them to its follows in log order. The last change of each version in a range is
/// marked, so that a client can tell when the version is complete (primitives.md §6).
/// </summary>
internal sealed class FollowFeed(ClientResources shares)
{
    private readonly List<FollowedRange> _found = [];
    private readonly List<FollowedRange> _held = [];
    private long _version;
    private bool _isDisconnected;
    private bool _sharesMemory;

    /// <summary>Whether the member has served this state. Until then, a snapshot may replace it without notice.</summary>
    private bool _hasServed;

    public RecentChanges Recent { get; set; } = new();
    public RowFollows Follows { get; } = new();

    public void Add(in RowChange change)
    {
        // A subscriber of another member may resume here, and cannot recover messages by listing. A message has a version to itself.
        if (_hasServed && change is { Kind: PrimitiveKind.Topic, Exists: true })
            KeepChanges(change.Version - 1);
        if (!Recent.IsEnabled)
            return;
        if (change.Version != _version)
            CompleteVersion();
        _version = change.Version;
        long position = Recent.Add(change);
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
        ShareMemory(Recent.IsEnabled && !_isDisconnected);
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

    /// <summary>
    /// Records that all clients were disconnected. That happens when the member stops serving, and a second time before a snapshot
    /// replaces the state (sessions.md §6.3). The second call discards the recent changes, which would no longer be contiguous.
    /// </summary>
    public void OnAllDisconnected()
    {
        if (_isDisconnected)
        {
            Recent.Clear();
            _hasServed = false;
        }
        _isDisconnected = true;
        ShareMemory(false);
    }

    public void OnServing()
    {
        _isDisconnected = false;
        _hasServed = true;
    }

    /// <summary>Keeps changes from the specified version on, unless it does so already.</summary>
    public void KeepChanges(long version)
    {
        if (!Recent.IsEnabled)
            ShareMemory(true);
        Recent.Begin(version);
    }

    /// <summary>The partitions that keep recent changes divide the memory for them evenly.</summary>
    private void ShareMemory(bool keepsChanges)
    {
        if (keepsChanges != _sharesMemory)
            shares.Memory.FollowedPartitions += keepsChanges ? 1 : -1;
        _sharesMemory = keepsChanges;
        if (keepsChanges)
            Recent.Limit(shares.Memory.RecentChangesEach);
    }
}
