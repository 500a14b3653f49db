using Quorate.Primitives;

namespace Quorate.Typed;

/// <summary>Changes on their way to those who follow them: in the order of the log, each version whole (primitives.md §6).</summary>
internal sealed partial class TypedFace
{
    private readonly List<FollowedRange> _found = [], _held = [];
    private long _version;
    private bool _isHungUp, _sharesMemory;

    internal RecentChanges Recent { get; init; } = new();
    internal RowFollows Follows { get; } = new();

    private void Remember(in RowChange change)
    {
        if (!Recent.IsOn) return;
        if (change.Version != _version) TellWhole();
        _version = change.Version;
        long place = Recent.Add(change);
        _found.Clear();
        Follows.Find(change, _found);
        foreach (var range in _found)
        {
            if (range.Held >= 0) Tell(range, isLast: false);
            else _held.Add(range);
            range.Held = place;
        }
    }

    /// <summary>The version that was applied last is whole: whoever follows has been told all of it, or is late.</summary>
    internal void TellWhole()
    {
        foreach (var range in _held)
        {
            Tell(range, isLast: true);
            range.Held = -1;
        }
        _held.Clear();
        ShareMemory(Recent.IsOn && !_isHungUp);
    }

    private void Tell(FollowedRange range, bool isLast)
    {
        // One version may change more rows than the run holds: who follows them finds that this one is gone.
        var frame = Recent.Has(range.Held) ? Recent.FrameAt(range.Held) : default;
        for (int i = 0; i < range.Follows.Count;)
        {
            var follow = range.Follows[i];
            follow.Client.Tell(follow, range.Held, frame, isLast);
            if (follow.Place == i) i++; // otherwise it is late now, and another one has its place
        }
    }

    /// <summary>
    /// Clients are hung up when this member stops serving, and again before a snapshot takes the state's place, though nobody is there any
    /// more (sessions.md §6.3): then the run ends.
    /// </summary>
    private void NoteHangUp()
    {
        if (_isHungUp) Recent.Forget();
        _isHungUp = true;
        ShareMemory(false);
    }

    /// <summary>Keeps changes from the specified version on, unless it does so already.</summary>
    internal void KeepChanges(long version)
    {
        if (!Recent.IsOn) ShareMemory(true);
        Recent.Begin(version);
    }

    /// <summary>The partitions that keep recent changes divide the memory for them evenly.</summary>
    private void ShareMemory(bool keepsChanges)
    {
        if (keepsChanges != _sharesMemory) Shares.Memory.FollowedPartitions += keepsChanges ? 1 : -1;
        _sharesMemory = keepsChanges;
        if (keepsChanges) Recent.Limit(Shares.Memory.RecentChangesEach);
    }
}
