using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed;

/// <summary>
/// A caller that follows the whole map across connections and sessions, and sometimes reads slowly or restarts. It checks
/// FollowersSeeStates: changes arrive in version order and before any reply that shows them, and together they equal the state at the
/// reported version, which is no older than anything the client has seen.
/// </summary>
internal sealed class MapFollower(ServedWorld world, TypedClient client, ulong seed) : ITypedUser
{
    private Prng _prng = new(seed);
    private Following? _follow;
    private bool _isPaused,
        _finishing;

    public long ActsAt { get; private set; }
    public bool Done => _finishing && _follow is { IsWhole: true } follow && follow.Difference(long.MaxValue) is null;

    public override string ToString() => Done ? "follows" : $"follows, {_follow?.Difference(long.MaxValue) ?? "and waits"}";

    public void Act(Instant now)
    {
        if (now.Micros < ActsAt)
            return;
        ActsAt = _finishing ? Instant.Never : now.Micros + _prng.Below(2_000_000);
        if (_follow is not null && !_finishing && _prng.Chance(0.4))
            Stop(_follow);
        if (_follow is null)
        {
            _isPaused = false;
            _follow = new Following(this, client.Core.Zxid) { WaitsIndefinitely = _finishing || _prng.Chance(0.7) };
            client.Core.Follows.Begin(_follow);
        }
        else if (_isPaused || (!_finishing && _prng.Chance(0.3)))
            Turn(_follow);
    }

    public void Finish()
    {
        _finishing = true;
        ActsAt = 0;
    }

    public void Verify()
    {
        if (_follow!.Difference(long.MaxValue) is { } difference)
            throw new BreachException("FollowersSeeStates", $"client {client.Number} sees another map at the end: {difference}");
    }

    /// <summary>Checks that the follower already knows a row that a reply has shown to its client.</summary>
    public void Saw(int row, long version)
    {
        if (_follow is { IsConfirmed: true, NextKeyToList: null, HasBegun: true } follow && !_isPaused && follow.VersionOf(row) < version)
            throw new BreachException(
                "FollowersSeeStates",
                $"client {client.Number} is shown row {row} at 0x{version:x}, "
                    + $"and its follower was told of 0x{follow.VersionOf(row):x} only"
            );
    }

    private void Stop(Follow follow)
    {
        client.Core.Follows.Pause(follow);
        _follow = null;
    }

    private void Turn(Follow follow)
    {
        _isPaused = !_isPaused;
        if (_isPaused)
            client.Core.Follows.Pause(follow);
        else
            client.Core.Follows.Resume(follow);
    }

    /// <summary>One subscription and the state built from it.</summary>
    private sealed class Following(MapFollower user, long seen) : Follow(PrimitiveKind.Map, DataRows.Map, [], [])
    {
        private readonly RowState[] _rows = new RowState[DataRows.Entries];
        private readonly ServedWorld _world = user.World;
        private long _last;

        /// <summary>Whether the changes received so far form a consistent state.</summary>
        public bool IsWhole { get; private set; }

        public long VersionOf(int row) => _rows[row].Version;

        /// <summary>Describes a difference from the true state at a version, or returns null if there is none.</summary>
        public string? Difference(long version)
        {
            for (int row = 0; row < _rows.Length; row++)
            {
                var there = _world.Data.Rows.At(row, version);
                if (there.Value != _rows[row].Value || (there.Value != 0 && there.Version != _rows[row].Version))
                    return $"row {row} is {there}, and {_rows[row]} for the follower";
            }
            return null;
        }

        protected internal override void OnChange(ReadOnlySpan<byte> key, long version, bool isThere, ReadOnlySpan<byte> value)
        {
            _world.Data.Stats.Changes++;
            IsWhole = false;
            int row = DataRows.Find(Kind, Name, key);
            if (version <= _rows[row].Version || (HasBegun && version < _last))
                throw new BreachException(
                    "FollowersSeeStates",
                    $"client {user.Number} received row {row} at 0x{version:x} after {_rows[row]} and version 0x{_last:x}"
                );
            _rows[row] = new RowState(version, isThere ? DataRows.Number(value) : 0);
            _last = Math.Max(_last, version);
        }

        protected internal override void OnConsistent(long version)
        {
            _world.Data.Stats.Wholes++;
            IsWhole = true;
            if (version < _last || version < seen || Difference(version) is not null)
                throw new BreachException(
                    "FollowersSeeStates",
                    $"client {user.Number} is told all up to 0x{version:x}, after 0x{_last:x} and 0x{seen:x}: {Difference(version)}"
                );
            _last = version;
        }

        protected internal override void OnRefused(string reason) =>
            throw new BreachException("AnswersFit", $"client {user.Number} was not allowed to follow the map: {reason}");

        protected internal override void OnUnavailable(string reason)
        {
            if (user.IsClosed)
                return;
            _world.Stats.Unavailable++;
            user.BeginAgain();
        }
    }

    private ServedWorld World => world;
    private int Number => client.Number;
    private bool IsClosed => client.Core.IsClosed;

    private void BeginAgain()
    {
        (_follow, _isPaused) = (null, false);
        ActsAt = client.Now.Micros + 1_000;
    }
}
