using Quorate.Simulation.Checkers;
using Quorate.Simulation.Served;

namespace Quorate.Simulation.Keyed;

/// <summary>
/// Checks what the clients of the map were told against a sequential model.
/// <code>
/// ExactlyOnce     An acknowledged write takes effect once, an unanswered one at most once, and a refused one never.
/// AllOrNothing    Either all writes of a request or transaction take effect, or none.
/// Linearizable    For each key, one order explains all writes, all reads, and what listings returned or omitted.
/// </code>
/// </summary>
internal sealed class KeyHistory(ServedWorld world, KeyedRows rows, KeyStats stats)
{
    private readonly List<Operation> _operations = [];
    private readonly HashSet<Operation> _refused = [];
    private readonly List<Operation[]> _requests = [];

    public int Count => _operations.Count;

    /// <summary>Records that a client sends writes that happen together. Each has the condition of <see cref="EntryModel"/>.</summary>
    public Operation[] BeginWrites(int client, IEnumerable<int> written, bool removes = false, long expected = EntryModel.Whatever)
    {
        Operation[] writes =
        [
            .. written.Select(row => new Operation
            {
                Client = client,
                Key = row,
                Kind = EntryModel.Write,
                Input = removes ? 0 : world.NextValue(),
                Input2 = expected,
                Called = world.NextOrder(),
            }),
        ];
        _operations.AddRange(writes);
        if (!removes)
            _requests.Add(writes);
        return writes;
    }

    public void Done(Operation[] writes)
    {
        foreach (var write in writes)
            (write.Returned, write.Output) = (world.NextOrder(), 1);
        stats.Writes += writes.Length;
    }

    public void ConditionFailed(Operation write, long actual) => (write.Returned, write.Output2) = (world.NextOrder(), actual);

    public void Refused(Operation[] writes) => _refused.UnionWith(writes);

    /// <summary>Records a read that has just returned. <paramref name="called"/> is an order number from its start.</summary>
    public void Read(int client, int row, long called, long value) =>
        _operations.Add(
            new Operation
            {
                Client = client,
                Key = row,
                Kind = EntryModel.Read,
                Called = called,
                Returned = world.NextOrder(),
                Output = value,
            }
        );

    public void Check()
    {
        foreach (var request in _requests)
            CheckEffects(request);
        for (int row = 0; row < KeyedRows.Keys.Length; row++)
        {
            // Each unanswered write doubles the search, so those that no member applied are left out.
            var history = _operations.FindAll(o =>
                o.Key == row && !_refused.Contains(o) && !(o is { Unknown: true, Input: not 0 } && EffectsOf(o) == 0)
            );
            var applied = new OrderedEntryModel(rows.StatesOf(row).ConvertAll(static state => state.Value));
            var result = Linearizability.Check(applied, history, out _);
            if (result != LinearizabilityResult.Linearizable)
                result = Linearizability.Check(new EntryModel(), history, out _);
            if (result == LinearizabilityResult.Undecided)
                stats.Undecided++;
            if (result == LinearizabilityResult.Broken)
                throw new BreachException("Linearizable", $"no order explains row {row}:\n  {string.Join("\n  ", history)}");
        }
    }

    private void CheckEffects(Operation[] request)
    {
        foreach (var write in request)
        {
            int effects = EffectsOf(write),
                max = write.Unknown && !_refused.Contains(write) ? 1 : (int)write.Output;
            if (effects < write.Output || effects > max)
                throw new BreachException("ExactlyOnce", $"{write} took effect {effects} times");
            if (effects != EffectsOf(request[0]))
                throw new BreachException("AllOrNothing", $"{write} differs from {request[0]}");
        }
    }

    private int EffectsOf(Operation write) => rows.StatesOf((int)write.Key).Count(state => state.Value == write.Input);
}
