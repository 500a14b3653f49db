namespace Quorate.Primitives.Tree;

/// <summary>Releases the rows and sides of deleted nodes, by moving the highest ones into free slots. No content changes.</summary>
internal sealed partial class DataTree
{
    /// <summary>Shrinking begins when the free slots exceed a quarter of the used ones by this number.</summary>
    private const int MinFreeSlots = 1_024;

    // The slots that one step releases or visits, and the most nodes whose index it rebuilds.
    private const int SlotsPerStep = 2_048;
    private const int MaxReindexed = 8_192;

    private int _indexed; // the highest limit before shrinking: the index keeps that size until it is rebuilt
    private bool _isShrinking;

    private int FreeRows => _rows.Limit - 1 - _nodes;

    private int FreeSides => _sides.Limit - 1 - _sideCount;

    /// <summary>A snapshot, a restore and the end of a session remember rows by their numbers from one turn to the next.</summary>
    private bool MayRenumber => _frozen.Count == 0 && !IsRestoring && _ending.Count == 0;

    private bool Shrink()
    {
        bool isDue = _isShrinking || FreeRows + FreeSides > (_nodes + _sideCount) / 4 + MinFreeSlots;
        if (!isDue || !MayRenumber)
            return false;
        _indexed = Math.Max(_indexed, _rows.Limit);
        int left = SlotsPerStep;
        while (left > 0 && FreeRows > 0)
            left -= RemoveLastRow();
        for (; left > 0 && FreeSides > 0; left--)
            RemoveLastSide();
        _isShrinking = FreeRows + FreeSides > 0;
        if (_isShrinking || _nodes > MaxReindexed || _indexed <= 2 * _rows.Limit + SlotsPerStep)
            return true;
        _index.Clear();
        for (int node = Root; node < _rows.Limit; node++)
            _index.Add(node);
        _indexed = 0;
        return true;
    }

    /// <returns>The number of rows that it visited.</returns>
    private int RemoveLastRow()
    {
        int last = _rows.Limit - 1;
        int visited = 1;

        ref var row = ref _rows[last];
        if (!IsFree(last))
            visited += MoveRow(last);
        else if (last == _freeRow)
            _freeRow = row.Next;
        else
        {
            _rows[row.Previous].Next = row.Next;
            if (row.Next != 0)
                _rows[row.Next].Previous = row.Previous;
        }
        _rows.RemoveLast();
        return visited;
    }

    /// <returns>The number of its children.</returns>
    private int MoveRow(int from)
    {
        int to = TakeRow();
        int children = 0;
        _index.Remove(from);
        _buckets?.Remove(from);
        _children.Unlink(from);
        _children.Renumber(from, to);
        ref var row = ref _rows[to];
        row = _rows[from];
        _children.Link(ref Side(row.Parent), to);
        _index.Add(to);
        _buckets?.Link(to);
        if (row.Side != 0)
        {
            ref var side = ref _sides[row.Side];
            side.Node = to;
            if (side.Owner != NodeOwner.None)
                _owned.Renumber(side.Owner, from, to);
            for (int child = side.FirstChild; child != 0; child = _rows[child].Next, children++)
                _rows[child].Parent = to;
        }
        if (_quotas.Any)
            _quotas.Renumber(ScratchPath(to), from, to);
        return children;
    }

    private void RemoveLastSide()
    {
        int last = _sides.Limit - 1;
        ref var side = ref _sides[last];
        if (side.Node != 0)
        {
            int to = _rows[side.Node].Side = _freeSide;
            _freeSide = _sides[to].OwnedNext;
            _sides[to] = side;
        }
        else if (last == _freeSide)
            _freeSide = side.OwnedNext;
        else
        {
            _sides[side.OwnedPrevious].OwnedNext = side.OwnedNext;
            if (side.OwnedNext != 0)
                _sides[side.OwnedNext].OwnedPrevious = side.OwnedPrevious;
        }
        _sides.RemoveLast();
    }
}
