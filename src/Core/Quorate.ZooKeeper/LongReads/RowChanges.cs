using Quorate.Primitives.Tree;
using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>Describes a row as it was before it was deleted from a list.</summary>
/// <param name="Following">The next row of that list, or 0.</param>
/// <param name="Text">Its name or path.</param>
internal readonly record struct RemovedRow(int Row, int Following, long Czxid, byte[] Text);

/// <summary>
/// Records the old state that any <see cref="LongRead"/> may need, once for all of them. Each catches up before its next slice, so a
/// transaction costs the same however many responses are in progress (sessions.md §7.4).
/// </summary>
internal sealed class RowChanges(DataTree tree, OutputBacklog backlog)
{
    private const int LinkBytes = 96;

    private readonly RowSet _readRows = new();
    private readonly RowSet _listedRows = new();
    private Link? _oldest;

    /// <summary>One change. It is freed when no response refers to an earlier one.</summary>
    public sealed class Link
    {
        public Link? Next { get; set; }

        /// <summary>Gets or sets the number of responses for which this is the last change that they have seen.</summary>
        public int Holders { get; set; }
        public long Number { get; init; }

        /// <summary>Gets the memory of all changes up to this one.</summary>
        public long Position { get; init; }

        /// <summary>Gets the row whose data has changed, or whose child was removed.</summary>
        public int Row { get; init; }
        public byte[]? Data { get; init; }
        public RemovedRow Child { get; init; }
    }

    public Link Last { get; private set; } = new();

    /// <summary>Moves a response to a later change, and frees the changes that all have seen. Null stands for no response.</summary>
    public void Move(ref Link? seen, Link? next)
    {
        seen?.Holders -= 1;
        next?.Holders += 1;
        seen = next;
        for (_oldest ??= Last; _oldest is { Holders: 0, Next: { } following }; _oldest = following)
            backlog.SharedBytes -= following.Position - _oldest.Position;
        if (_oldest is { Holders: 0, Position: > 0 })
            _oldest = Last = new();
    }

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
        Append(row, data, default);
    }

    public void Removing(int row)
    {
        Changing(row);
        if (!_listedRows.Contains(tree.ParentOf(row)))
            return;
        byte[] name = tree.Name(row).ToArray();
        tree.Meter.Spend(Work.Lookup + name.Length);
        Append(tree.ParentOf(row), null, new RemovedRow(row, tree.NextSibling(row), tree.Czxid(row), name));
    }

    /// <summary>Stops recording, when no response is in progress.</summary>
    public void Clear()
    {
        _readRows.Clear();
        _listedRows.Clear();
    }

    private void Append(int row, byte[]? data, in RemovedRow child)
    {
        if (_oldest is null or { Holders: 0 })
            return; // the responses that observed the row are complete
        int bytes = LinkBytes + (data ?? child.Text).Length;
        backlog.SharedBytes += bytes;
        Last = Last.Next = new Link
        {
            Number = Last.Number + 1,
            Position = Last.Position + bytes,
            Row = row,
            Data = data,
            Child = child,
        };
    }
}
