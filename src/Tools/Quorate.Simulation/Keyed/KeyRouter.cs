using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Keyed;

/// <summary>Finds the partition of a key for one client and one group, with the client's <see cref="GroupResolver"/>.</summary>
internal sealed class KeyRouter(ScriptedCaller caller, string group)
{
    public const long RetryMicros = 100_000;

    private readonly GroupRoute _route = new(group);

    public ScriptedCaller Caller => caller;

    /// <summary>Gets the numbers of the partitions by index, as of the last <see cref="LookUp"/>.</summary>
    public IReadOnlyList<int> Partitions { get; private set; } = [];

    public int PartitionOf(int row) => Partitions[KeyedRows.IndexOf(KeyedRows.Keys[row], Partitions.Count)];

    /// <summary>Waits until the partitions are known. The resolver asks the root only at first, and after a partition has ended.</summary>
    public IEnumerable<Step> LookUp()
    {
        if (Partitions.Any(partition => caller.CoreOf(partition).IsStopped))
            _route.Group = null;
        var lookup = new Lookup(group);
        caller.CoreOf(0).Routes.Find(_route, lookup);
        yield return () => lookup.Found is not null;
        Partitions = [.. lookup.Found!.Partitions.Select(static partition => partition.Number)];
    }

    private sealed class Lookup(string group) : RoutedCall(new LookupCall { WaitsIndefinitely = true })
    {
        public GroupRow? Found { get; private set; }

        protected internal override bool MustWait(GroupRow row) => row.Partitions.Any(static p => p.State != GroupState.Listed);

        protected internal override void OnFound(GroupRow row) =>
            Found = row.IsByKey ? row : throw new BreachException("AnswersFit", $"the group {group} is described as partitioned by name");

        /// <summary>Does nothing: the groups are never deleted, so a lookup ends only when its client is closed.</summary>
        protected internal override void OnEnded() { }
    }

    private sealed class LookupCall : Call
    {
        protected internal override void OnUnavailable(string reason)
        {
            if (reason.Length > 0)
                throw new BreachException("AnswersFit", $"a group cannot be looked up: {reason}");
        }
    }
}
