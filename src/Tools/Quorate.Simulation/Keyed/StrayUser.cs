using System.Text;
using Quorate.Client;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Keyed;

/// <summary>
/// Acts as the two clients that members must keep from doing harm (keys.md §3): one sends keys to any partition, and the other knows only
/// partitioning by name. A member must refuse exactly the keys of other partitions.
/// </summary>
internal sealed class StrayUser(KeyedGroups groups, KeyRouter router, KeyLister lister)
{
    private readonly ScriptedCaller _caller = router.Caller;

    public IEnumerable<Step> Act(Prng random) =>
        random.Chance(0.3) ? ListByName(random.Chance(0.5) ? KeyedGroups.Durable : "") : Misroute(random);

    private static GroupRow? FindGroup(byte[] answer)
    {
        var r = new ByteReader(answer);
        for (int left = r.Int32(); left > 0; left--)
            if (GroupRow.Decode(r.Sized()) is { Name: KeyedGroups.Durable } group)
                return group;
        return null;
    }

    private IEnumerable<Step> ListByName(string asked)
    {
        var result = _caller.Ask(0, PrimitiveKind.Groups, Encoding.UTF8.GetBytes(GroupRow.CatalogName), (byte)GroupOperation.Read, w =>
            w.Text(asked)
        );
        yield return result.IsOver;
        if (result.IsDone && FindGroup(result.Rest) is { Partitions: { Count: > 0 } partitions })
        {
            int partition = partitions[GroupRow.PartitionOf(GroupRow.SlotOf(KeyedRows.Name), partitions.Count)].Number;
            foreach (var step in lister.List([partition], KeyRange.All))
                yield return step;
        }
        else if (result.Code is not null)
            groups.Stats.OlderClientsRefused++;
    }

    private IEnumerable<Step> Misroute(Prng random)
    {
        int row = (int)random.Below(KeyedRows.Keys.Length),
            partition = router.Partitions[(int)random.Below(router.Partitions.Count)];
        byte[] key = KeyedRows.Keys[row],
            map = "stray"u8.ToArray();
        var set = new MapChange(DataAction.Set, key, []);
        long form = random.Below(5);
        var result = form switch
        {
            0 => _caller.Read(partition, map, DataOperation.Get, w => w.Sized(key)),
            1 => _caller.Change(partition, map, set),
            2 => _caller.Do(partition, TransactionOperation.Run, w => MapChange.WriteParts(w, map, [set])),
            3 => Add(partition, PrimitiveKind.Set, set),
            _ => Add(partition, PrimitiveKind.Multimap, set with { Key = [.. key, (byte)random.Below(4)], Version = key.Length }),
        };
        yield return result.IsOver;
        if (result.Code is null or AnswerCode.NoRoom)
            yield break;
        bool isForeign = partition != router.PartitionOf(row);
        if (isForeign != (result.Code == AnswerCode.Invalid))
            throw new BreachException(
                "OnePlace",
                $"request {form} for row {row} of partition {router.PartitionOf(row)} is answered {result} by partition {partition}"
            );
        if (isForeign)
            groups.Stats.MisroutesRefused++;
    }

    private CallResult Add(int partition, PrimitiveKind kind, MapChange change) =>
        _caller.Do(partition, kind, KeyedRows.Name, (byte)DataOperation.Change, w => MapChange.Write(w, [change]));
}
