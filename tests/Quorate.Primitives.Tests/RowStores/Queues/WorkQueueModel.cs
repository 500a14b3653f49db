using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Queues;

/// <summary>
/// Models a work queue as two lists that are scanned from their start. Takers whose session ended, and items whose delay has passed, stay
/// unchanged until the queue is notified.
/// </summary>
internal sealed class WorkQueueModel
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

    /// <summary>Represents a producer that waits or has waited for capacity.</summary>
    public sealed class Producer
    {
        public long Session,
            Number,
            Token;
        public bool HasEnded;
        public byte[] Value = [];
    }

    private int _capacity;
    private long _lastId;

    public List<Producer> Producers { get; } = [];
    public List<Item> Items { get; } = [];
    public List<Taker> Takers { get; } = [];

    /// <summary>Gets or sets the leader's clock at the time when it prepared the entry that is being applied.</summary>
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
        MakeAvailable(item, delay, zxid);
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
        AdmitProducer(zxid);
        return true;
    }

    public bool Requeue(long id, long zxid)
    {
        if (Items.Find(i => i.Id == id && i.Part == QueuePart.DeadLetters && (i.CanBeTaken || i.Until > 0)) is not { } item)
            return false;
        (item.Part, item.Attempts) = (QueuePart.Items, 0);
        MakeAvailable(item, 0, zxid);
        return true;
    }

    /// <summary>Adds an item or queues its producer. Returns true if the producer did not have to wait.</summary>
    public bool Put(Producer producer, int capacity, long zxid)
    {
        if (!Producers.Exists(a => a.Token == 0) && CountOf(QueuePart.Items) < capacity)
        {
            Add(zxid, QueuePart.Items, 0, producer.Value);
            return true;
        }
        _capacity = capacity;
        Producers.Add(producer);
        AdmitProducer(zxid);
        return false;
    }

    /// <summary>Admits at most one waiting producer, because two items would get the same id.</summary>
    public void AdmitProducer(long zxid)
    {
        if (Producers.Find(a => a.Token == 0) is not { HasEnded: false } first || CountOf(QueuePart.Items) >= _capacity)
            return;
        first.Token = zxid;
        Add(zxid, QueuePart.Items, 0, first.Value);
    }

    private bool StopAdding(long session, long number, long zxid)
    {
        if (Producers.Find(a => a.Session == session && a.Number == number) is not { } producer)
            return false;
        Producers.Remove(producer);
        if (producer.Token == 0)
            AdmitProducer(zxid);
        return true;
    }

    public void Take(Taker taker, long zxid)
    {
        bool isNext = !Takers.Exists(t => t.Terms.Part == taker.Terms.Part && t.Token == 0);
        Takers.Add(taker);
        if (isNext)
            AssignItems(taker.Terms.Part, zxid);
    }

    public bool Leave(long session, long number, bool hasFailed, long zxid)
    {
        if (Takers.Find(t => t.Session == session && t.Number == number && !t.HasEnded) is not { } taker)
            return Producers.Exists(a => a.Session == session && !a.HasEnded) && StopAdding(session, number, zxid);
        ReturnItem(taker, hasFailed, zxid);
        return true;
    }

    public bool Complete(long id, long token, long zxid)
    {
        if (Items.Find(i => i.Id == id && i.Token == token) is not { } item)
            return false;
        Items.Remove(item);
        Takers.RemoveAll(t => t.Item == item && t.Token == token && !t.HasEnded);
        AdmitProducer(zxid);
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
            MakeAvailable(taker.Item, delay, zxid);
            AdmitProducer(zxid);
        }
        else
            ReturnItem(taker, true, zxid, delay);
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
            AdmitProducer(zxid);
    }

    /// <summary>Records that the taker's row was deleted, because its session ended or it expired.</summary>
    public void End(Taker taker) => taker.HasEnded = true;

    public void NotifyEnd(long session, long number, long zxid)
    {
        if (Takers.Find(t => t.Session == session && t.Number == number) is not { HasEnded: true } taker)
        {
            StopAdding(session, number, zxid);
            return;
        }
        if (taker is { Terms.Part: QueuePart.Items, Item: { } item })
            Report(item.Id, taker.Token, "The worker's session ended, or it held the item for longer than MaxDuration.");
        ReturnItem(taker, true, zxid);
    }

    public void NotifyDelayOver(long id, long zxid)
    {
        if (Items.Find(i => i.Id == id) is { Until: -1 } item)
            MakeAvailable(item, 0, zxid);
    }

    private Taker? Holder(long id, long token) =>
        Takers.Find(t => t.Item?.Id == id && t.Token == token && !t.HasEnded && Items.Contains(t.Item));

    private void ReturnItem(Taker taker, bool hasFailed, long zxid, long delay = -1)
    {
        Takers.Remove(taker);
        var (item, terms) = (taker.Item, taker.Terms);
        if (item is null)
            AssignItems(terms.Part, zxid);
        if (item is null || !Items.Contains(item) || item.Token != taker.Token)
            return;
        if (hasFailed && terms.Part == QueuePart.Items && item.Attempts >= terms.MaxAttempts)
        {
            item.Part = QueuePart.DeadLetters;
            MakeAvailable(item, 0, zxid);
            AdmitProducer(zxid);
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
        MakeAvailable(item, hasFailed ? delay : 0, zxid);
    }

    private void MakeAvailable(Item item, long delay, long zxid)
    {
        item.CanBeTaken = delay == 0;
        item.Until = delay == 0 ? 0 : Clock + delay;
        if (delay == 0)
            AssignItems(item.Part, zxid);
    }

    private void AssignItems(QueuePart part, long zxid)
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
