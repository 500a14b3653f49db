using Quorate.Client;
using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Keyed;

/// <summary>
/// Lists the map in both directions through <see cref="PageMerge"/>, with budgets of a few rows. It checks WholeOrError and MergedInOrder
/// (keys.md §2), and ListingIsBounded: the pages that are held do not exceed the budget by more than one row.
/// </summary>
internal sealed class KeyLister(ServedWorld world, KeyedGroups groups, KeyRouter router, int client)
{
    /// <summary>The size of a page that has only a key, and that of a page with the largest row.</summary>
    private const int KeyPageBytes = 20,
        RowPageBytes = KeyedRows.MaxValueBytes + 32;

    private readonly KeyedRows _rows = groups.Rows!;

    /// <summary>Gets the number of listings that ended without an error.</summary>
    public int Completed { get; private set; }

    public IEnumerable<Step> Act(Prng random) =>
        List(
            router.Partitions,
            KeyedRows.AnyRange(ref random) with
            {
                IsBackwards = random.Chance(0.5),
            },
            random.Chance(0.8),
            KeyPageBytes << (int)random.Below(6)
        );

    /// <summary>Lists a range, and takes the given partitions for the whole group. Each may hold <paramref name="share"/> bytes.</summary>
    public IEnumerable<Step> List(IReadOnlyList<int> partitions, KeyRange range, bool withValues = true, int share = RowPageBytes)
    {
        long called = world.NextOrder();
        var start = KeyedRows.In(range).Select(row => (Row: row, State: _rows.StatesOf(row).Count - 1)).ToList();
        List<(int Row, long Value)> listed = [];
        var merge = new PageMerge(partitions.Count, range, withValues, share * partitions.Count);
        while (merge.TakeRequests() is { Length: > 0 } requests)
        {
            var pages = Array.ConvertAll(requests, request =>
                router.Caller.Read(partitions[request.Partition], KeyedRows.Name, DataOperation.Read, request.Page.Write)
            );
            yield return ScriptedCaller.All(pages);
            if (pages.Any(static page => page.Code is null or AnswerCode.Locked))
                yield break;
            foreach (var (request, page) in requests.Zip(pages))
                if (!page.IsDone || !merge.TryReceive(request.Partition, page.Rest))
                    throw new BreachException("AnswersFit", $"a page of client {client} is answered {page}");
            if (merge.HeldBytes > (share * partitions.Count) + RowPageBytes)
                throw new BreachException("ListingIsBounded", $"{partitions.Count} shares of {share} bytes hold {merge.HeldBytes} bytes");
            groups.Stats.LargeRows += requests.Count(static request => request.Page.MaxBytes is null);
            while (merge.TryNext(ReadRow, out var entry))
                listed.Add(entry);
        }
        CheckOrder(listed, range);
        foreach (var (row, state) in start)
        {
            if (!listed.Exists(entry => entry.Row == row))
                CheckOmitted(row, state, isWhole: partitions.Count == _rows.Partitions);
            if (withValues)
                groups.History!.Read(client, row, called, listed.Find(entry => entry.Row == row).Value);
        }
        Completed++;
        groups.Stats.Listings++;
    }

    private static (int Row, long Value) ReadRow(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value) =>
        (KeyedRows.RowOf(key), KeyedRows.NumberOf(value));

    private void CheckOrder(List<(int Row, long Value)> listed, KeyRange range)
    {
        var rows = listed.ConvertAll(static entry => entry.Row);
        var ordered = KeyedRows.In(range).Where(rows.Contains);
        if (!rows.SequenceEqual(range.IsBackwards ? ordered.Reverse() : ordered))
            throw new BreachException(
                "MergedInOrder",
                $"client {client} listed the rows {string.Join(' ', rows)} {(range.IsBackwards ? "backward" : "forward")}"
            );
    }

    private void CheckOmitted(int row, int firstState, bool isWhole)
    {
        if (_rows.StatesOf(row).Skip(firstState).All(static state => state.Value != 0))
            throw new BreachException(
                isWhole ? "MergedInOrder" : "WholeOrError",
                $"a listing of client {client} omitted row {row}, which existed throughout"
            );
    }
}
