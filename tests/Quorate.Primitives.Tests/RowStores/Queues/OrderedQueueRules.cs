using System.Globalization;
using System.Text;
using Quorate.Primitives.Queues;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Queues;

/// <summary>
/// Checks the invariants of assignments.md §5 and §6 after each log entry. It reads only items and claims, and never the rows that implement
/// the order. An item's value is its index in <see cref="All"/>.
/// </summary>
internal sealed class OrderedQueueRules(Action<string> saw)
{
    private readonly Dictionary<string, long> _tokens = [];
    private readonly Dictionary<string, long> _rememberedUntil = [];

    /// <summary>Gets the items that were requested, whether or not they were added.</summary>
    public List<Item> All { get; } = [];

    /// <summary>Gets the items in both parts.</summary>
    public List<Item> Present { get; private set; } = [];

    /// <summary>Gets every delivery so far.</summary>
    public List<Claim> Deliveries { get; } = [];

    /// <summary>Gets the items of the prepared transactions by their numbers.</summary>
    public SortedDictionary<long, Item[]> Prepared { get; } = [];

    /// <summary>Gets or sets the leader's clock when it prepared the current entry.</summary>
    public long Clock { get; set; }

    /// <summary>Gets or sets whether the current entry may remove items.</summary>
    public bool MayRemove { get; set; }

    public bool Continues { get; set; }

    public static byte[] FenceNameOf(string key) =>
        [.. "mails"u8, FenceName.KeySeparator, .. Encoding.UTF8.GetBytes($"{ItemTags.HashOf(Encoding.UTF8.GetBytes(key)):x32}")];

    /// <summary>Checks whether an id may still prevent an addition. Its row expires at some time after its window.</summary>
    public bool MayKnow(string id) => Present.Exists(item => item.DeduplicationId == id) || _rememberedUntil.ContainsKey(id);

    /// <summary>Checks whether a prepared item has the same ordering key or deduplication id.</summary>
    public bool IsLocked(Item item) =>
        Prepared
            .Values.SelectMany(static items => items)
            .Any(other =>
                (item.Key != "" && other.Key == item.Key) || (item.DeduplicationId != "" && other.DeduplicationId == item.DeduplicationId)
            );

    public void ForgetIds() => _rememberedUntil.Clear();

    public void Check(Partition partition)
    {
        var rows = partition.QueueRows();
        ObserveItems(rows);
        var claims = ReadClaims(rows, out bool isWorkerWaiting);
        foreach (var claim in claims.Except(Deliveries).ToList())
            CheckDelivery(claim);
        var held = claims.FindAll(static claim => claim.IsOrdered);
        Assert.True(held.DistinctBy(static claim => claim.Item.Key).Count() == held.Count, "OneClaimPerKey");
        Assert.Equal(Present.Count(static item => item.Blocks), QueueItems.HeadOf(QueuePart.Blocking, rows).Items);
        if (partition.Leader.Store.Stored.DueRows == 0)
            CheckProgress(held, isWorkerWaiting, rows);
        foreach (string key in _tokens.Keys)
            Assert.Equal(
                held.Find(claim => claim.Item.Key == key) is { } holder
                    ? new FenceFloor(holder.Token, true)
                    : new(partition.Zxid + 1, false),
                partition.Leader.FloorOf(PrimitiveKind.WorkQueue, FenceNameOf(key), partition.Zxid)
            );
        MayRemove = false;
    }

    /// <summary>Checks that a completion or a retry has ended its claim on the key. A worker with a lease has no other command for that.</summary>
    public void CheckGivenUp(Claim claim, Partition partition)
    {
        Check(partition);
        Assert.False(claim.IsOrdered && ReadClaims(partition.QueueRows(), out _).Contains(claim), "a worker cannot give up its key");
    }

    /// <summary>Checks whether a worker holds a key, which it does even after its item was removed.</summary>
    public bool IsAnyKeyHeld(Partition partition) => ReadClaims(partition.QueueRows(), out _).Exists(static claim => claim.IsOrdered);

    private Item ItemOf(ReadOnlySpan<byte> value) => All[int.Parse(value, CultureInfo.InvariantCulture)];

    private void ObserveItems(Rows rows)
    {
        var present = new List<Item>();
        foreach (var part in (QueuePart[])[QueuePart.Items, QueuePart.DeadLetters])
        {
            int before = present.Count;
            for (long id = 0; (id = QueueListing.FindFrom(part, id, rows)) != QueueListing.None; id++)
            {
                var item = ItemOf(QueueListing.Describe(part, id, rows).Value);
                if (item.Id == 0)
                    Enter(item, id);
                Move(item, part);
                present.Add(item);
            }
            Assert.Equal(present.Count - before, QueueItems.HeadOf(part, rows).Items);
        }
        Assert.Distinct(present);
        foreach (var gone in Present.Except(present))
        {
            Assert.True(MayRemove, "an item was lost");
            if (gone is { DeduplicationId: not "", Window: > 0 })
                _rememberedUntil[gone.DeduplicationId] = Clock + gone.Window;
        }
        Present = present;
    }

    private void Enter(Item item, long id)
    {
        Assert.False(IsLocked(item), "CommitOrder");
        Assert.True(All.TrueForAll(other => other.Id < id), "ids rise");
        if (item.DeduplicationId != "")
        {
            Assert.False(Present.Exists(other => other.DeduplicationId == item.DeduplicationId), "AddedOnce: the earlier item is queued");
            Assert.True(Clock >= _rememberedUntil.GetValueOrDefault(item.DeduplicationId), "AddedOnce: the window is not over");
            if (_rememberedUntil.Remove(item.DeduplicationId))
                saw("id expired");
        }
        (item.Id, item.NotBefore) = (id, Clock + item.Delay);
        Present.Add(item);
    }

    private void Move(Item item, QueuePart part)
    {
        bool hasMoved = item.Part != part;
        item.Part = part;
        item.WasRetried |= hasMoved && part == QueuePart.Items;
        item.Blocks = part == QueuePart.DeadLetters && item.Key != "" && !Continues && (hasMoved || item.Blocks);
        if (hasMoved && item.Key != "")
            saw(
                part == QueuePart.Items ? "revived"
                : item.Blocks ? "blocked"
                : "continued"
            );
    }

    private List<Claim> ReadClaims(Rows rows, out bool isWorkerWaiting)
    {
        var claims = new List<Claim>();
        isWorkerWaiting = false;
        for (var scan = rows.Scan([(byte)QueueRow.Taker]); scan.TryNext([(byte)QueueRow.Taker], out var row); )
        {
            var r = new ByteReader(row.Value);
            var taken = TakenItem.Read(ref r);
            isWorkerWaiting |= taken is { Token: 0, Terms.Part: QueuePart.Items };
            if (taken.Token == 0)
                continue;
            claims.Add(new(ItemOf(taken.Value), taken.Token, taken.Terms.Part, QueueKeys.SessionOf(row.Key), QueueKeys.TakeOf(row.Key)));
            Assert.Equal(claims[^1].Item.Key, Encoding.UTF8.GetString(taken.OrderingKey));
        }
        return claims;
    }

    private void CheckDelivery(Claim claim)
    {
        Deliveries.Add(claim);
        var item = claim.Item;
        Assert.True(claim.Part != QueuePart.Items || Clock >= item.NotBefore, "an item was delivered during its delay");
        if (!claim.IsOrdered)
            return;
        Assert.True(claim.Token > _tokens.GetValueOrDefault(item.Key), "KeyFenceRises");
        _tokens[item.Key] = claim.Token;
        var earlier = Present.FindAll(other => other.Key == item.Key && other.Id < item.Id);
        Assert.False(earlier.Exists(static other => other is { Part: QueuePart.Items, WasRetried: false }), "KeyInOrder");
        Assert.False(earlier.Exists(static other => other.Blocks), "DeadLetterBlocks");
        saw("delivered");
    }

    /// <summary>Checks that each key waits only for a worker, a delay or a dead letter of its own.</summary>
    private void CheckProgress(List<Claim> held, bool isWorkerWaiting, Rows rows)
    {
        bool Has(QueueRow kind, Item item) => QueueItems.Has(kind, QueuePart.Items, item.Id, rows);
        Assert.False(isWorkerWaiting && Present.Exists(item => Has(QueueRow.Ready, item)), "a worker waits although an item is ready");
        foreach (
            var ofKey in Present
                .Where(static item => item.Key != "" && (item.Part == QueuePart.Items || item.Blocks))
                .GroupBy(static item => item.Key)
        )
        {
            long last = ofKey.Where(static item => !item.WasRetried).Min(static item => (long?)item.Id) ?? long.MaxValue;
            Assert.True(
                held.Exists(claim => claim.Item.Key == ofKey.Key)
                    || ofKey.Any(item => item.Id <= last && (item.Blocks || Has(QueueRow.Ready, item) || Has(QueueRow.Delayed, item))),
                $"the key {ofKey.Key} is stuck"
            );
        }
    }

    public sealed class Item
    {
        public required string Key { get; init; }
        public required string DeduplicationId { get; init; }
        public long Window { get; init; }
        public long Delay { get; init; }
        public long Id { get; set; }
        public long NotBefore { get; set; }
        public QueuePart Part { get; set; }
        public bool WasRetried { get; set; }
        public bool Blocks { get; set; }
    }

    public sealed record Claim(Item Item, long Token, QueuePart Part, long Session, long Number)
    {
        public bool IsOrdered => Part == QueuePart.Items && Item.Key != "";
    }
}
