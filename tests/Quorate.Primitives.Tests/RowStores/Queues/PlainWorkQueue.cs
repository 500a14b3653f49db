using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Queues;

/// <summary>
/// A work queue as one would write it down without thinking of speed: two lists, looked through from their beginning. Takers whose session
/// ended, and items whose delay is over, stand in them until the queue is told.
/// </summary>
internal sealed class PlainWorkQueue
{
    private const long LongestPauseMillis = 24L * 60 * 60 * 1000;

    public sealed class Item
    {
        public long Id,
            Token,
            Until;
        public int Attempts;
        public QueuePart Part;
        public bool CanBeTaken;
        public string Error = "";
        public byte[] Value = [];
    }

    public sealed class Taker
    {
        public long Session,
            Number,
            Until;
        public TakeTerms Terms;
        public Item? Item;
        public long Token;
        public int Attempt;
        public bool HasEnded;
    }

    /// <summary>Who waits for room, or did.</summary>
    public sealed class Adder
    {
        public long Session,
            Number,
            Token;
        public bool HasEnded;
        public byte[] Value = [];
    }

    private int _capacity;
    private long _lastId;

    public List<Adder> Adders { get; } = [];
    public List<Item> Items { get; } = [];
    public List<Taker> Takers { get; } = [];

    /// <summary>The leader's clock when it judged what is being applied.</summary>
    public long Clock { get; set; }

    public long CountOf(QueuePart part) => Items.Count(i => i.Part == part);

    public long Add(long zxid, QueuePart part, long delay, byte[] value)
    {
        var item = new Item
        {
            Id = _lastId = Math.Max(zxid, _lastId + 1),
            Part = part,
            Value = value,
        };
        Items.Add(item);
        PutIn(item, delay, zxid);
        return item.Id;
    }

    public ItemStatus StatusOf(Item item) =>
        item.CanBeTaken ? ItemStatus.Ready
        : Holder(item.Id, item.Token) is null ? ItemStatus.Delayed
        : ItemStatus.Taken;

    public bool Report(long id, long token, string error)
    {
        if (Items.Find(i => i.Id == id && i.Token == token) is not { } item)
            return false;
        item.Error = error;
        return true;
    }

    public bool Remove(QueuePart part, long id, long zxid)
    {
        if (Items.RemoveAll(i => i.Id == id && i.Part == part) == 0)
            return false;
        LetIn(zxid);
        return true;
    }

    public bool Requeue(long id, long zxid)
    {
        if (Items.Find(i => i.Id == id && i.Part == QueuePart.DeadLetters && (i.CanBeTaken || i.Until > 0)) is not { } item)
            return false;
        (item.Part, item.Attempts) = (QueuePart.Items, 0);
        PutIn(item, 0, zxid);
        return true;
    }

    /// <summary>True: it did not have to wait.</summary>
    public bool Put(Adder adder, int capacity, long zxid)
    {
        if (!Adders.Exists(a => a.Token == 0) && CountOf(QueuePart.Items) < capacity)
        {
            Add(zxid, QueuePart.Items, 0, adder.Value);
            return true;
        }
        _capacity = capacity;
        Adders.Add(adder);
        LetIn(zxid);
        return false;
    }

    /// <summary>One at a time: two items would have one id.</summary>
    public void LetIn(long zxid)
    {
        if (Adders.Find(a => a.Token == 0) is not { HasEnded: false } first || CountOf(QueuePart.Items) >= _capacity)
            return;
        first.Token = zxid;
        Add(zxid, QueuePart.Items, 0, first.Value);
    }

    private bool StopAdding(long session, long number, long zxid)
    {
        if (Adders.Find(a => a.Session == session && a.Number == number) is not { } adder)
            return false;
        Adders.Remove(adder);
        if (adder.Token == 0)
            LetIn(zxid);
        return true;
    }

    public void Take(Taker taker, long zxid)
    {
        bool isNext = !Takers.Exists(t => t.Terms.Part == taker.Terms.Part && t.Token == 0);
        Takers.Add(taker);
        if (isNext)
            GiveOut(taker.Terms.Part, zxid);
    }

    public bool Leave(long session, long number, bool hasFailed, long zxid)
    {
        if (Takers.Find(t => t.Session == session && t.Number == number && !t.HasEnded) is not { } taker)
            return Adders.Exists(a => a.Session == session && !a.HasEnded) && StopAdding(session, number, zxid);
        GoBack(taker, hasFailed, zxid);
        return true;
    }

    public bool Complete(long id, long token, long zxid)
    {
        if (Items.Find(i => i.Id == id && i.Token == token) is not { } item)
            return false;
        Items.Remove(item);
        Takers.RemoveAll(t => t.Item == item && t.Token == token && !t.HasEnded);
        LetIn(zxid);
        return true;
    }

    public bool Retry(long id, long token, long delay, long zxid)
    {
        if (Holder(id, token) is not { } taker)
            return false;
        if (taker.Terms.Part == QueuePart.DeadLetters)
        {
            Takers.Remove(taker);
            (taker.Item!.Part, taker.Item.Attempts) = (QueuePart.Items, 0);
            PutIn(taker.Item, delay, zxid);
            LetIn(zxid);
        }
        else
            GoBack(taker, true, zxid, delay);
        return true;
    }

    public bool Extend(long id, long token)
    {
        if (Holder(id, token) is not { } taker)
            return false;
        taker.Until = Clock + taker.Terms.TtlMillis;
        return true;
    }

    public void Clear(QueuePart part, long zxid)
    {
        if (Items.RemoveAll(i => i.Part == part) > 0)
            LetIn(zxid);
    }

    /// <summary>The taker's row is gone, by its session or its time.</summary>
    public void End(Taker taker) => taker.HasEnded = true;

    public void TellEnd(long session, long number, long zxid)
    {
        if (Takers.Find(t => t.Session == session && t.Number == number) is not { HasEnded: true } taker)
        {
            StopAdding(session, number, zxid);
            return;
        }
        if (taker is { Terms.Part: QueuePart.Items, Item: { } item })
            Report(item.Id, taker.Token, "The worker's session ended, or it held the item for longer than MaxDuration.");
        GoBack(taker, true, zxid);
    }

    public void TellDelay(long id, long zxid)
    {
        if (Items.Find(i => i.Id == id) is { Until: -1 } item)
            PutIn(item, 0, zxid);
    }

    private Taker? Holder(long id, long token) =>
        Takers.Find(t => t.Item?.Id == id && t.Token == token && !t.HasEnded && Items.Contains(t.Item));

    private void GoBack(Taker taker, bool hasFailed, long zxid, long delay = -1)
    {
        Takers.Remove(taker);
        var (item, terms) = (taker.Item, taker.Terms);
        if (item is null)
            GiveOut(terms.Part, zxid);
        if (item is null || !Items.Contains(item) || item.Token != taker.Token)
            return;
        if (hasFailed && terms.Part == QueuePart.Items && item.Attempts >= terms.MaxAttempts)
        {
            item.Part = QueuePart.DeadLetters;
            PutIn(item, 0, zxid);
            LetIn(zxid);
            return;
        }
        if (hasFailed && delay < 0)
        {
            delay = terms.RetryMillis;
            for (int i = 1; i < item.Attempts && delay < LongestPauseMillis; i++)
                delay = Math.Min(delay * 2, LongestPauseMillis);
        }
        if (!hasFailed)
            item.Attempts--;
        PutIn(item, hasFailed ? delay : 0, zxid);
    }

    private void PutIn(Item item, long delay, long zxid)
    {
        item.CanBeTaken = delay == 0;
        item.Until = delay == 0 ? 0 : Clock + delay;
        if (delay == 0)
            GiveOut(item.Part, zxid);
    }

    private void GiveOut(QueuePart part, long zxid)
    {
        while (
            Items.Where(i => i.Part == part && i.CanBeTaken).MinBy(i => i.Id) is { } item
            && Takers.Find(t => t.Terms.Part == part && t.Token == 0) is { HasEnded: false } taker
        )
        {
            item.CanBeTaken = false;
            item.Attempts++;
            item.Token = taker.Token = zxid;
            (taker.Item, taker.Attempt) = (item, item.Attempts);
            taker.Until = taker.Terms.TtlMillis == 0 ? 0 : Clock + taker.Terms.TtlMillis;
        }
    }
}
