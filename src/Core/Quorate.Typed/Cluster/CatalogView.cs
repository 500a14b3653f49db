using Quorate.Primitives;
using Quorate.Primitives.Groups;
using Quorate.Primitives.Transactions;
using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Caches the catalog of groups from the root's rows. The member queries it in every turn, so the rows are read again only when the head
/// row has changed. While a snapshot is restored in slices it returns the previous catalog, which remains valid.
/// </summary>
internal sealed class CatalogView(RowStore space) : ICatalog
{
    private CatalogHead _head = new();
    private IReadOnlyList<GroupRow> _groups = [];
    private readonly SortedDictionary<int, byte[]> _views = [];
    private readonly UnfinishedDecisions _unfinished = new(space);
    private long _version;
    private long _seenChanges;

    public long Version
    {
        get
        {
            Refresh();
            return _version;
        }
    }

    public IReadOnlyList<GroupRow> Groups
    {
        get
        {
            Refresh();
            return _groups;
        }
    }

    public int Next
    {
        get
        {
            Refresh();
            return _head.Next;
        }
    }

    public bool IsPaused => CatalogRows.IsPaused(space.RowsOf(PrimitiveKind.Groups, GroupRow.CatalogKey));

    public VoterTargetRow VoterTarget => CatalogRows.VoterTarget(space.RowsOf(PrimitiveKind.Groups, GroupRow.CatalogKey));

    public byte[]? ViewOf(int partition)
    {
        Refresh();
        return _views.GetValueOrDefault(partition);
    }

    public bool IsGone(int partition)
    {
        Refresh();
        return _head.IsGone(partition);
    }

    public void CollectDecided(long newest, List<Decided> into) => _unfinished.Collect(newest, into);

    private void Refresh()
    {
        if (_seenChanges == space.Changes)
            return;
        _seenChanges = space.Changes;
        if (!space.TryGetRow(PrimitiveKind.Groups, GroupRow.CatalogKey, default, out var row) || row.Version == _version)
            return;
        long version = row.Version;
        var head = CatalogHead.Read(row.Value);
        var groups = CatalogRows.All(space.RowsOf(PrimitiveKind.Groups, GroupRow.CatalogKey), _groups);
        if (groups.Count != head.Groups)
            return; // the remaining rows have not been restored yet
        _head = head;
        _groups = groups;
        _version = version;
        ReadViews();
    }

    private void ReadViews()
    {
        var rows = space.RowsOf(PrimitiveKind.Groups, GroupRow.CatalogKey);
        foreach (int gone in _views.Keys.Where(_head.IsGone).ToArray())
            _views.Remove(gone);
        foreach (var group in _groups)
        {
            if (group.Protocol != GroupRow.PrimaryBackup)
                continue;
            foreach (var p in group.Partitions)
                if (CatalogRows.View(rows, p.Number) is { } view && !view.AsSpan().SequenceEqual(_views.GetValueOrDefault(p.Number)))
                    _views[p.Number] = view;
        }
    }
}
