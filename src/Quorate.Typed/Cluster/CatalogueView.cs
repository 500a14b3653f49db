using Quorate.Primitives;
using Quorate.Primitives.Groups;
using Quorate.Primitives.Transactions;
using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// The catalogue of groups for the member that holds it, which asks in every turn: the rows are read when the head row has changed, and
/// else one look-up is all. While a snapshot is restored in slices, it goes on saying what it knew, which stays true.
/// </summary>
/// <param name="space">The root's.</param>
internal sealed class CatalogueView(RowSpace space) : ICatalogue
{
    private CatalogueHead _head = new();
    private IReadOnlyList<GroupRow> _groups = [];
    private readonly SortedDictionary<int, byte[]> _views = [];
    private readonly UnfinishedDecisions _unfinished = new(space);
    private long _version;

    public long Version
    {
        get
        {
            Look();
            return _version;
        }
    }

    public IReadOnlyList<GroupRow> Groups
    {
        get
        {
            Look();
            return _groups;
        }
    }

    public int Next
    {
        get
        {
            Look();
            return _head.Next;
        }
    }

    public byte[]? ViewOf(int partition)
    {
        Look();
        return _views.GetValueOrDefault(partition);
    }

    public bool IsGone(int partition)
    {
        Look();
        return _head.IsGone(partition);
    }

    public void CollectDecided(long newest, List<Decided> into) => _unfinished.Collect(newest, into);

    private void Look()
    {
        if (!space.TryGetRow(PrimitiveKind.Groups, GroupRow.CatalogueKey, default, out var row) || row.Version == _version) return;
        long version = row.Version;
        var head = CatalogueHead.Read(row.Value);
        var groups = CatalogueRows.All(space.RowsOf(PrimitiveKind.Groups, GroupRow.CatalogueKey));
        if (groups.Count != head.Groups) return; // the others are still to come
        (_head, _groups, _version) = (head, groups, version);
        ReadViews();
    }

    private void ReadViews()
    {
        var rows = space.RowsOf(PrimitiveKind.Groups, GroupRow.CatalogueKey);
        foreach (var group in _groups)
        {
            if (group.Protocol != GroupRow.PrimaryBackup) continue;
            foreach (var p in group.Partitions)
                if (CatalogueRows.View(rows, p.Number) is { } view && !view.AsSpan().SequenceEqual(_views.GetValueOrDefault(p.Number)))
                    _views[p.Number] = view;
        }
    }
}
