using Quorate.Client;
using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Keyed;

/// <summary>
/// Follows a range of the map through <see cref="FollowMerge"/>, with a slow reader and a credit that can end inside a version. It checks
/// WholeVersions (keys.md §2) for every state, and that the first state is no older than what the client had seen.
/// </summary>
internal sealed class KeyFollower(KeyedGroups groups, KeyRouter router, int client)
{
    private readonly KeyedRows _rows = groups.Rows!;
    private long[] _values = [];

    /// <summary>For each partition, the lowest version that the follower's rows can have.</summary>
    private long[] _versions = [];

    private KeyRange _range = KeyRange.All;
    private bool _isListed;

    /// <summary>Gets whether the follower has the current state of its range.</summary>
    public bool IsCurrent => _isListed && KeyedRows.In(_range).All(row => _values[row] == _rows.StatesOf(row)[^1].Value);

    /// <summary>Follows one range until the reader has taken events a random number of times.</summary>
    public IEnumerable<Step> Act(Prng random)
    {
        (_range, _values, _isListed) = (KeyedRows.AnyRange(ref random), new long[KeyedRows.Keys.Length], false);
        int credit = 16 << (int)random.Below(8);
        var sent = _range.IsEmpty ? KeyRange.None : _range;
        var follows = router.Partitions.Select(p => new PartitionFollow(router.Caller.CoreOf(p), sent, credit, groups)).ToArray();
        _versions = Array.ConvertAll(follows, static follow => follow.Begin());
        var merge = new FollowMerge(follows.Length);
        bool IsReady(int index) => merge.Wants(index) && follows[index].HasEvents;
        yield return () => follows.All(static follow => follow.HasEvents || follow.HasEnded);
        for (long takes = random.Between(5, 200); takes > 0 && !follows.Any(static follow => follow.HasEnded); takes--)
        {
            for (int index = 0; index < follows.Length; index++)
                if (IsReady(index))
                    follows[index].MoveTo(merge, index);
            Read(merge.Output);
            if (random.Chance(0.05))
                yield return router.Caller.Pause(random.Below(500_000));
            yield return () => Enumerable.Range(0, follows.Length).Any(index => IsReady(index) || follows[index].HasEnded);
        }
        foreach (var follow in follows)
            follow.Stop();
    }

    private void Read(ByteWriter events)
    {
        for (var r = new ByteReader(events.Written); !r.AtEnd; )
        {
            var one = RowEvent.Read(ref r);
            if (one.Kind == RowEventKind.Complete)
                CheckState();
            else if (one.IsExisting == _isListed)
                throw new BreachException("WholeVersions", $"client {client} received existing rows and changes in the wrong order");
            else
                _values[KeyedRows.RowOf(one.Key)] = KeyedRows.NumberOf(one.Value);
        }
        events.Clear();
    }

    private void CheckState()
    {
        _isListed = true;
        groups.Stats.FollowStates++;
        foreach (var rows in KeyedRows.In(_range).GroupBy(_rows.IndexOf))
        {
            long version = _rows
                .VersionsFrom(rows.Key, _versions[rows.Key])
                .FirstOrDefault(at => rows.All(row => _rows.ValueAt(row, at) == _values[row]), -1);
            if (version < 0)
                throw new BreachException(
                    "WholeVersions",
                    $"client {client} sees {string.Join(' ', rows.Select(row => (row, _values[row])))}"
                        + $", which the partition at index {rows.Key} had at no version from 0x{_versions[rows.Key]:x} on"
                );
            _versions[rows.Key] = version;
        }
    }

    /// <summary>Buffers the events of one partition, and pauses when they exceed the credit, as the .NET client does.</summary>
    private sealed class PartitionFollow(ClientCore core, KeyRange range, int credit, KeyedGroups groups)
        : Follow(PrimitiveKind.Map, KeyedRows.Name, range.First, range.End)
    {
        private readonly ByteWriter _events = new();
        private string _server = "";
        private bool _isPaused;

        public bool HasEvents => _events.Length > 0;
        public bool HasEnded { get; private set; }

        /// <returns>The newest version that the client has seen in the partition.</returns>
        public long Begin()
        {
            WaitsIndefinitely = true;
            core.Follows.Begin(this);
            return core.Zxid;
        }

        public void Stop() => core.Follows.Pause(this);

        public void MoveTo(FollowMerge merge, int index)
        {
            merge.Add(index, _events.Written);
            _events.Clear();
            if (_isPaused)
                core.Follows.Resume(this);
            _isPaused = false;
        }

        protected internal override void OnChange(ReadOnlySpan<byte> key, long version, bool exists, ReadOnlySpan<byte> value) =>
            Receive(
                new RowEvent
                {
                    Kind = exists ? RowEventKind.Present : RowEventKind.Removed,
                    IsExisting = !HasBegun,
                    Version = version,
                    Key = key,
                    Value = value,
                }
            );

        protected internal override void OnConsistent(long version)
        {
            if (_server.Length > 0 && _server != core.Server)
                groups.Stats.FollowMoves++;
            _server = core.Server;
            Receive(new RowEvent { Kind = RowEventKind.Complete, Version = version });
        }

        protected internal override void OnRefused(string reason) =>
            throw new BreachException("AnswersFit", $"a follow is refused: {reason}");

        protected internal override void OnUnavailable(string reason) => HasEnded = true;

        private void Receive(in RowEvent received)
        {
            received.Write(_events);
            if (_isPaused || _events.Length <= credit)
                return;
            _isPaused = true;
            Stop();
        }
    }
}
