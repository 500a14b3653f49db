using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Models a wait queue as a list that is scanned from its head. The entries of an ended session stay until the queue is notified.
/// </summary>
internal sealed class WaitQueueModel(PrimitiveKind kind)
{
    private readonly List<Waiter> _waiters = [];
    private readonly Queue<Waiter> _unprocessedEnds = new();
    private int _capacity = 1;
    private Waiter? _successor;

    public sealed class Waiter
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

    public IEnumerable<Waiter> Holders => _waiters.Where(p => p.Token != 0 && !p.Ended);

    public IEnumerable<Waiter> Waiting => _waiters.Where(p => p.Token == 0 && !p.Ended);

    /// <summary>The candidates of an election, in the order in which they lead.</summary>
    public List<Waiter> Candidates => [.. Holders, .. Waiting.OrderBy(p => p != _successor)];

    /// <summary>Gets a value indicating whether a waiter could be granted, although nothing that would grant it is pending.</summary>
    public bool HasGrantableWaiter => _unprocessedEnds.Count == 0 && _waiters.Find(p => p.Token == 0) is { } first && Fits(first);

    /// <summary>Adds an entry. Returns its token, 0 if it waits, or null if it is refused.</summary>
    public long? Join(Waiter waiter, int capacity, bool waits, long zxid)
    {
        _capacity = capacity;
        GrantWaiters(zxid);
        bool fits = _waiters.TrueForAll(p => p.Token != 0) && Fits(waiter);
        if (!fits && !waits)
            return null;
        waiter.Token = fits ? zxid : 0;
        _waiters.Add(waiter);
        return waiter.Token;
    }

    public bool Leave(long session, long number, long zxid)
    {
        bool any = _waiters.RemoveAll(p => p.Session == session && p.Number == number) > 0;
        GrantWaiters(zxid);
        return any;
    }

    public bool Share(long session, long number, long zxid)
    {
        if (_waiters.Find(p => p.Session == session && p.Number == number) is not { Token: not 0 } waiter)
            return false;
        waiter.Shared = true;
        GrantWaiters(zxid);
        return true;
    }

    public bool Transfer(string name, long zxid)
    {
        if (Candidates.Find(p => p.Name == name && !p.Displaced) is not { } waiter)
            return false;
        if (waiter.Token != 0)
            return true;
        _successor = waiter;
        foreach (var leader in Holders)
            leader.Displaced = true;
        GrantWaiters(zxid);
        return true;
    }

    public bool Evict(string name)
    {
        if (Candidates.Find(p => p.Name == name) is not { } waiter)
            return false;
        if (waiter.Token != 0)
            waiter.Displaced = true;
        else
            _waiters.Remove(waiter);
        return true;
    }

    public void End(long session)
    {
        foreach (var waiter in _waiters.Where(p => p.Session == session).OrderBy(p => p.Number))
        {
            waiter.Ended = true;
            _unprocessedEnds.Enqueue(waiter);
        }
    }

    public void NotifyEnd(long zxid)
    {
        _waiters.Remove(_unprocessedEnds.Dequeue());
        GrantWaiters(zxid);
    }

    private void GrantWaiters(long zxid)
    {
        if (!IsFull && Waiting.Contains(_successor))
            _successor!.Token = zxid;
        while (!IsFull && _waiters.Find(p => p.Token == 0) is { Ended: false } next)
        {
            if (next.Permits > _capacity)
                _waiters.Remove(next);
            else if (Fits(next))
                next.Token = zxid;
            else
                return;
        }
    }

    private bool IsFull =>
        kind == PrimitiveKind.ReaderWriterLock
            ? _waiters.Exists(p => p.Token != 0 && !p.Shared)
            : _waiters.Where(p => p.Token != 0).Sum(p => p.Permits) >= _capacity;

    private bool Fits(Waiter waiter)
    {
        var holders = _waiters.Where(p => p.Token != 0).ToList();
        return kind == PrimitiveKind.ReaderWriterLock
            ? holders.Count == 0 || (waiter.Shared && holders.TrueForAll(h => h.Shared))
            : holders.Sum(h => h.Permits) + waiter.Permits <= _capacity;
    }
}
