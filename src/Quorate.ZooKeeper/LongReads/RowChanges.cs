using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>Describes a row as it was before it was deleted from a list.</summary>
/// <param name="Following">The next row of that list, or 0.</param>
/// <param name="Text">Its name or path.</param>
internal readonly record struct RemovedRow(int Row, int Following, long Czxid, byte[] Text);

/// <summary>
/// Records the old state that any <see cref="LongRead"/> may need, once for all of them. Each catches up before its next slice, so a
/// transaction costs the same however many responses are in progress (sessions.md §7.4).
/// </summary>
internal sealed class RowChanges(DataTree tree)
{
    private const int LinkBytes = 96;

    private readonly RowSet _readRows = new();
    private readonly RowSet _listedRows = new();

    /// <summary>One change. It is freed when no response refers to an earlier one.</summary>
    public sealed class Link
    {
        public Link? Next { get; set; }
        public long Number { get; init; }

        /// <summary>Gets the memory of all changes up to this one.</summary>
        public long Position { get; init; }

        /// <summary>Gets the row whose data has changed, or whose child was removed.</summary>
        public int Row { get; init; }
        public byte[]? Data { get; init; }
        public RemovedRow Child { get; init; }
    }

    public Link Last { get; private set; } = new();

    public void ObserveData(int row) => _readRows.Add(row);

    public void ObserveChildren(int row) => _listedRows.Add(row);

    /// <summary>Records the data of a row at its first change since a response began to observe it.</summary>
    public void Changing(int row)
    {
        if (!_readRows.Contains(row))
            return;
        _readRows.Remove(row);
        byte[] data = tree.KeepData(row);
        tree.Meter.Spend(Work.Lookup + Math.Min(data.Length, LongAnswer.ShortBytes));
        Last = Last.Next = new Link
        {
            Number = Last.Number + 1,
            Position = Last.Position + LinkBytes + data.Length,
            Row = row,
            Data = data,
        };
    }

    public void Removing(int row)
    {
        Changing(row);
        if (!_listedRows.Contains(tree.ParentOf(row)))
            return;
        byte[] name = tree.Name(row).ToArray();
        tree.Meter.Spend(Work.Lookup + name.Length);
        Last = Last.Next = new Link
        {
            Number = Last.Number + 1,
            Position = Last.Position + LinkBytes + name.Length,
            Row = tree.ParentOf(row),
            Child = new RemovedRow(row, tree.NextSibling(row), tree.Czxid(row), name),
        };
    }

    /// <summary>Stops recording, when no response is in progress.</summary>
    public void Clear()
    {
        _readRows.Clear();
        _listedRows.Clear();
        if (Last.Position > 0)
            Last = new();
    }
}
