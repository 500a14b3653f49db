using System.Text;
using Quorate.Client;
using Quorate.Primitives;
using Quorate.Simulation.Typed;
using Quorate.Wire;

namespace Quorate.Simulation.Keyed;

/// <summary>
/// Records every state of one map in a group partitioned by key, as the members apply it, and checks OnePlace (keys.md §2) for all keyed
/// primitives of the group. A row is the index of its key in <see cref="Keys"/>. A value starts with a unique number, and 0 means absent.
/// </summary>
/// <param name="partitions">The numbers of the group's partitions, by index.</param>
internal sealed class KeyedRows(List<int> partitions)
{
    public const int MaxValueBytes = 400;

    /// <summary>The name of the map. The set and the multimap have the same name.</summary>
    public static readonly byte[] Name = "stock"u8.ToArray();

    /// <summary>The keys in ascending order. Two in five have a tag.</summary>
    public static readonly byte[][] Keys =
    [
        .. Enumerable
            .Range(0, 20)
            .Select(static i =>
                Encoding.UTF8.GetBytes(
                    (
                        i < 12 ? "key-"
                        : i < 16 ? "{alice}"
                        : "{bob}"
                    ) + (char)('a' + i)
                )
            ),
    ];

    private readonly List<RowState>[] _states = [.. Keys.Select(static _ => new List<RowState> { default })];
    private readonly SortedSet<long>[] _versions = [.. partitions.Select(static _ => new SortedSet<long>())];

    public int Partitions => partitions.Count;

    public static int RowOf(ReadOnlySpan<byte> key) => key[^1] - 'a';

    public static long NumberOf(ReadOnlySpan<byte> value) => value.IsEmpty ? 0 : new ByteReader(value).Int64();

    public static int IndexOf(ReadOnlySpan<byte> key, int partitions) => GroupRow.PartitionOf(KeySlots.Of(key), partitions);

    public static IEnumerable<int> In(KeyRange range) => Enumerable.Range(0, Keys.Length).Where(row => range.Contains(Keys[row]));

    /// <summary>Chooses the whole map or a part of it, which may be empty.</summary>
    public static KeyRange AnyRange(ref Prng random) =>
        random.Chance(0.6)
            ? KeyRange.All
            : KeyRange.All.From(Keys[random.Below(Keys.Length / 2)]).Until(Keys[Keys.Length - 1 - random.Below(Keys.Length * 2 / 3)]);

    /// <summary>Gets the index of a row's partition.</summary>
    public int IndexOf(int row) => IndexOf(Keys[row], Partitions);

    /// <summary>Gets all states of a row so far, starting with its absence.</summary>
    public List<RowState> StatesOf(int row) => _states[row];

    public long ValueAt(int row, long version) => _states[row].FindLast(state => state.Version <= version).Value;

    /// <summary>Gets a version of a partition, and then each later one that changed the map.</summary>
    public IEnumerable<long> VersionsFrom(int index, long version) =>
        _versions[index].GetViewBetween(version + 1, long.MaxValue).Prepend(version);

    public void Applied(int partition, in RowChange change)
    {
        int index = partitions.IndexOf(partition);
        if (index < 0 || !KeySlots.IsKeyed(change.Kind))
            return;
        var key = change.Kind == PrimitiveKind.Multimap ? change.Key[..^1] : change.Key; // the values of the multimap have one byte
        if (IndexOf(key, Partitions) != index)
            throw new BreachException("OnePlace", $"the {change.Kind} key {Encoding.UTF8.GetString(key)} was written at index {index}");
        if (change.Kind != PrimitiveKind.Map || !change.Name.SequenceEqual(Name))
            return;
        var states = _states[RowOf(key)];
        if (change.Version > states[^1].Version)
            states.Add(new RowState(change.Version, change.Exists ? NumberOf(change.Value) : 0));
        _versions[index].Add(change.Version);
    }
}
