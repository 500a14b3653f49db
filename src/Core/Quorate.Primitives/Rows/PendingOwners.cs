namespace Quorate.Primitives;

/// <summary>Links the pending rows of each session, so that the end of a session need not visit those of the others.</summary>
internal sealed class PendingOwners
{
    private readonly Dictionary<long, int> _first = [];
    private Link[] _links = [];

    private struct Link
    {
        public long Owner;
        public int Previous;
        public int Next;
    }

    /// <summary>Moves a row to the list of its owner, or removes it if the owner is 0.</summary>
    public void Set(int row, long owner)
    {
        if (row >= _links.Length)
            Array.Resize(ref _links, 2 * row);
        ref var link = ref _links[row];
        if (link.Owner == owner)
            return;
        if (link.Owner != 0)
            Unlink(link);
        link = new Link { Owner = owner, Next = _first.GetValueOrDefault(owner) };
        if (owner == 0)
            return;
        if (link.Next != 0)
            _links[link.Next].Previous = row;
        _first[owner] = row;
    }

    public void Collect(long session, List<int> into)
    {
        for (int row = _first.GetValueOrDefault(session); row != 0; row = _links[row].Next)
            into.Add(row);
    }

    private void Unlink(in Link link)
    {
        if (link.Next != 0)
            _links[link.Next].Previous = link.Previous;
        if (link.Previous != 0)
            _links[link.Previous].Next = link.Next;
        else if (link.Next != 0)
            _first[link.Owner] = link.Next;
        else
            _first.Remove(link.Owner);
    }
}
