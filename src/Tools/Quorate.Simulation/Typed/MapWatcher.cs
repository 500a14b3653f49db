using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed;

/// <summary>
/// A caller that watches the map with cursors. It sometimes reads slowly, or stops and later resumes from its stored cursor. It checks
/// NoSilentGap and GapOnlyWhenGone (watches.md §1).
/// </summary>
internal sealed class MapWatcher(ServedWorld world, TypedClient client, ulong seed) : ITypedUser
{
    /// <summary>For each row, the version after which its next change must arrive.</summary>
    private readonly long[] _known = new long[DataRows.Entries];

    private Prng _prng = new(seed);
    private Watching? _watch;
    private FollowCursor? _stored;
    private bool _isPaused;
    private bool _finishing;

    public long ActsAt { get; private set; }
    public bool Done => _finishing && _watch is { HasBegun: true } && FirstMissing(long.MaxValue) is null;

    public override string ToString() => Done ? "watches" : $"watches, and waits for {FirstMissing(long.MaxValue) ?? "its start"}";

    public void Act(Instant now)
    {
        if (now.Micros < ActsAt)
            return;
        ActsAt = _finishing ? Instant.Never : now.Micros + _prng.Below(3_000_000);
        if (_watch is null)
            Begin();
        else if (_isPaused)
        {
            _isPaused = false;
            client.Core.Follows.Resume(_watch);
        }
        else if (!_finishing && _prng.Chance(0.5))
            Interrupt();
    }

    public void Finish()
    {
        _finishing = true;
        ActsAt = 0;
    }

    public void Verify() => CheckComplete(long.MaxValue);

    private void Begin()
    {
        _watch = new Watching(this) { EndsAtGap = true, WaitsIndefinitely = true };
        if (_stored is { } cursor)
            _watch.ResumeAfter(cursor);
        client.Core.Follows.Begin(_watch);
    }

    /// <summary>Pauses the watch as a slow reader does, or ends it as its process would.</summary>
    private void Interrupt()
    {
        client.Core.Follows.Pause(_watch!);
        _isPaused = _prng.Chance(0.5);
        if (!_isPaused)
            _watch = null;
    }

    private void OnChange(int row, RowState state, FollowCursor cursor)
    {
        var next = world.Data.Rows.After(row, _known[row]);
        if (next != state)
            throw new BreachException("NoSilentGap", $"client {client.Number} received {state} for row {row}, whose next change is {next}");
        _known[row] = state.Version;
        world.Data.Stats.WatchedChanges++;
        OnCursor(cursor);
        if (cursor.Received > 0 && !_finishing && _prng.Chance(0.5))
            Interrupt();
    }

    private void OnCursor(FollowCursor cursor)
    {
        if (_stored is null)
            Array.Fill(_known, cursor.Through);
        _stored = cursor;
        CheckComplete(cursor.Through);
    }

    private void OnGap()
    {
        if (!world.Data.Interests.AllowsGaps)
            throw new BreachException("GapOnlyWhenGone", $"client {client.Number} has a gap after {_stored} at {client.Server}");
        world.Data.Stats.Gaps++;
        _stored = null;
        OnEnded();
    }

    private void OnEnded()
    {
        _watch = null;
        ActsAt = client.Core.IsClosed ? Instant.Never : client.Now.Micros + 1_000;
    }

    private void CheckComplete(long version)
    {
        if (FirstMissing(version) is { } missing)
            throw new BreachException("NoSilentGap", $"client {client.Number} is at 0x{version:x}, but has not received {missing}");
    }

    private string? FirstMissing(long version)
    {
        for (int row = 0; row < _known.Length; row++)
            if (world.Data.Rows.After(row, _known[row]) is { } next && next.Version <= version)
                return $"{next} of row {row}";
        return null;
    }

    /// <summary>One follow. The entries of a listing are checked by <see cref="MapFollower"/>.</summary>
    private sealed class Watching(MapWatcher user) : Follow(PrimitiveKind.Map, DataRows.Map, [], [])
    {
        protected internal override void OnChange(ReadOnlySpan<byte> key, long version, bool exists, ReadOnlySpan<byte> value)
        {
            if (HasBegun)
                user.OnChange(DataRows.Find(Kind, Name, key), new RowState(version, exists ? DataRows.Number(value) : 0), Cursor);
        }

        protected internal override void OnConsistent(long version) => user.CheckComplete(version);

        protected internal override void OnProgress() => user.OnCursor(Cursor);

        protected internal override void OnMissed(long version) => user.OnGap();

        protected internal override void OnRefused(string reason) =>
            throw new BreachException("AnswersFit", $"a client was not allowed to watch the map: {reason}");

        protected internal override void OnUnavailable(string reason) => user.OnEnded();
    }
}
