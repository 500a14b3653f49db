using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// A line as one would write it down without thinking of speed: a list, looked through from its head. Whoever's session ended stands in it
/// until the line is told.
/// </summary>
internal sealed class PlainLine(PrimitiveKind kind)
{
    private readonly List<Place> _places = [];
    private readonly Queue<Place> _untold = new();
    private int _capacity = 1;
    private Place? _successor;

    public sealed class Place
    {
        public long Session,
            Number,
            Token;
        public int Permits;
        public bool Shared,
            Ended,
            Displaced;
        public string Name = "";
    }

    public IEnumerable<Place> Holders => _places.Where(p => p.Token != 0 && !p.Ended);

    public IEnumerable<Place> Waiting => _places.Where(p => p.Token == 0 && !p.Ended);

    /// <summary>The candidates of an election, in the order in which they lead.</summary>
    public List<Place> Candidates => [.. Holders, .. Waiting.OrderBy(p => p != _successor)];

    /// <summary>Somebody could be let in, and nothing is under way that would do it.</summary>
    public bool WaitsForNothing => _untold.Count == 0 && _places.Find(p => p.Token == 0) is { } first && Fits(first);

    /// <summary>0: it waits; null: no.</summary>
    public long? Join(Place place, int capacity, bool waits, long zxid)
    {
        _capacity = capacity;
        LetIn(zxid);
        bool fits = _places.TrueForAll(p => p.Token != 0) && Fits(place);
        if (!fits && !waits)
            return null;
        place.Token = fits ? zxid : 0;
        _places.Add(place);
        return place.Token;
    }

    public bool Leave(long session, long number, long zxid)
    {
        bool any = _places.RemoveAll(p => p.Session == session && p.Number == number) > 0;
        LetIn(zxid);
        return any;
    }

    public bool Share(long session, long number, long zxid)
    {
        if (_places.Find(p => p.Session == session && p.Number == number) is not { Token: not 0 } place)
            return false;
        place.Shared = true;
        LetIn(zxid);
        return true;
    }

    public bool Transfer(string name, long zxid)
    {
        if (Candidates.Find(p => p.Name == name && !p.Displaced) is not { } place)
            return false;
        if (place.Token != 0)
            return true;
        _successor = place;
        foreach (var leader in Holders)
            leader.Displaced = true;
        LetIn(zxid);
        return true;
    }

    public bool Evict(string name)
    {
        if (Candidates.Find(p => p.Name == name) is not { } place)
            return false;
        if (place.Token != 0)
            place.Displaced = true;
        else
            _places.Remove(place);
        return true;
    }

    public void End(long session)
    {
        foreach (var place in _places.Where(p => p.Session == session).OrderBy(p => p.Number))
        {
            place.Ended = true;
            _untold.Enqueue(place);
        }
    }

    public void Tell(long zxid)
    {
        _places.Remove(_untold.Dequeue());
        LetIn(zxid);
    }

    private void LetIn(long zxid)
    {
        if (!IsFull && Waiting.Contains(_successor))
            _successor!.Token = zxid;
        while (!IsFull && _places.Find(p => p.Token == 0) is { Ended: false } next)
        {
            if (next.Permits > _capacity)
                _places.Remove(next);
            else if (Fits(next))
                next.Token = zxid;
            else
                return;
        }
    }

    private bool IsFull =>
        kind == PrimitiveKind.ReaderWriterLock
            ? _places.Exists(p => p.Token != 0 && !p.Shared)
            : _places.Where(p => p.Token != 0).Sum(p => p.Permits) >= _capacity;

    private bool Fits(Place place)
    {
        var holders = _places.Where(p => p.Token != 0).ToList();
        return kind == PrimitiveKind.ReaderWriterLock
            ? holders.Count == 0 || (place.Shared && holders.TrueForAll(h => h.Shared))
            : holders.Sum(h => h.Permits) + place.Permits <= _capacity;
    }
}
