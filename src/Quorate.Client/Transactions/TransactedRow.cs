using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Identifies a row among those of one client. The key is in hexadecimal.</summary>
internal readonly record struct RowName(PartitionClient Partition, PrimitiveKind Kind, string Name, string Key)
{
    public static RowName Of(DataRows rows, byte[] key) => new(rows.Client, rows.Kind, rows.Name, Convert.ToHexString(key));
}

/// <summary>The state of one row in a transaction: what was read, and what will be written.</summary>
internal sealed class TransactedRow(byte[] key)
{
    public byte[] Key => key;

    /// <summary>Gets the view through which the row was read, or null if it was not read.</summary>
    public DataRows? ReadBy { get; private set; }

    /// <summary>Gets the version that was read, or 0 if the row did not exist.</summary>
    public long ReadVersion { get; private set; }

    /// <summary>Gets or sets the stored time to live, if it was read. It can change while the version stays the same.</summary>
    public (long Millis, long RemainingMillis)? ReadTtl { get; set; }

    public bool WasRead => ReadBy is not null || ReadTtl is not null;

    /// <summary>Gets the expiry within this transaction, or null if the stored one must be read first.</summary>
    public EntryExpiry? Expiry =>
        TtlMillis != DataChange.KeepTtl ? TimesToLive.ExpiryOf(TtlMillis, TtlMillis)
        : ReadTtl is var (millis, remaining) ? TimesToLive.ExpiryOf(millis, WrittenBy is null ? remaining : millis)
        : null;

    public DataRows? WrittenBy { get; private set; }

    /// <summary>Gets a view through which the row was read or written, or null if its read did not complete.</summary>
    public DataRows? UsedBy => ReadBy ?? WrittenBy;

    /// <summary>Gets the value within this transaction, or null if the row does not exist.</summary>
    public byte[]? Value { get; private set; }

    /// <summary>Gets the value that this transaction sets, or null if it does something else to the row.</summary>
    public byte[]? SetValue => Action == DataAction.Set ? Value : null;

    /// <summary>Gets the version, or 0 if this transaction has written the row.</summary>
    public long Version => WrittenBy is null || Action == DataAction.Expire ? ReadVersion : 0;

    /// <summary>Gets the sum of this transaction's additions to a counter.</summary>
    public long Added { get; private set; }

    private DataAction Action { get; set; }

    private KeyFamily Family { get; set; }

    /// <summary>Gets or sets the time to live that a set gives the row. An earlier set or removal in this transaction decides it.</summary>
    private long TtlMillis { get; set; } = DataChange.KeepTtl;

    /// <summary>Gets whether the value is known without a read. An addition alone does not make it known.</summary>
    public bool IsKnown => ReadBy is not null || (WrittenBy is not null && Action != DataAction.Add);

    /// <summary>Creates a row that is read and then set, in order to queue for it.</summary>
    public static TransactedRow Updated(DataRows by, byte[] key, byte[]? value = null)
    {
        var row = new TransactedRow(key) { ReadBy = by };
        row.Set(by, value ?? []);
        return row;
    }

    /// <summary>Replaces the row's views by views of its partition (keys.md §7).</summary>
    public async ValueTask PlaceAsync(CancellationToken cancellationToken)
    {
        if (ReadBy is { } reader)
            ReadBy = await PlaceAsync(reader, cancellationToken).ConfigureAwait(false);
        if (WrittenBy is { } writer)
            WrittenBy = await PlaceAsync(writer, cancellationToken).ConfigureAwait(false);
    }

    public ValueTask<DataRows> PlaceAsync(DataRows view, CancellationToken cancellationToken) => view.PlaceAsync(key, cancellationToken);

    /// <summary>Records a read. Of two concurrent reads, the first one counts.</summary>
    public void Read(DataRows by, long version, byte[]? value)
    {
        if (!IsKnown)
        {
            ReadBy = by;
            ReadVersion = version;
            Value = value;
        }
    }

    public void Set(DataRows by, byte[] value, KeyFamily family = default, long ttlMillis = DataChange.KeepTtl)
    {
        WrittenBy = by;
        Action = DataAction.Set;
        Value = value;
        Family = family;
        Added = 0;
        if (ttlMillis != DataChange.KeepTtl)
            TtlMillis = ttlMillis;
    }

    public void SetNumber(DataRows by, long number, KeyFamily family) => Set(by, StoredNumber.Of(number), family);

    public void Remove(DataRows by)
    {
        WrittenBy = by;
        Action = DataAction.Remove;
        Value = null;
        Added = 0;
        TtlMillis = 0;
    }

    /// <summary>Removes the time to live of a row whose value is known.</summary>
    public void RemoveTtl(DataRows by)
    {
        if (WrittenBy is null)
            (WrittenBy, Action) = (by, DataAction.Expire);
        TtlMillis = TimesToLive.None;
    }

    /// <summary>Adds to a counter. After a set or a removal, the stored value no longer matters, so the sum is set.</summary>
    public void Add(DataRows by, long amount, KeyFamily family = default)
    {
        bool isReplaced = Action is DataAction.Set or DataAction.Remove;
        long before = isReplaced ? Sum() : Added;
        if (Overflows(before, amount))
            throw new OverflowException($"Cannot add {amount} to {by}: the sum of this transaction's additions does not fit in 64 bits.");
        if (isReplaced)
            SetNumber(by, before + amount, family);
        else
        {
            WrittenBy = by;
            Action = DataAction.Add;
            Added = before + amount;
            Family = family;
        }
    }

    /// <summary>Gets the value of a counter that was read, including this transaction's additions.</summary>
    public long Sum()
    {
        long read = Value is { } value ? new ByteReader(value).Int64() : 0;
        return Overflows(read, Added)
            ? throw new InvalidOperationException($"Cannot add {Added} to {WrittenBy} (value {read}): the sum does not fit in 64 bits.")
            : read + Added;
    }

    private static bool Overflows(long number, long amount) =>
        amount > 0 ? number > long.MaxValue - amount : number < long.MinValue - amount;

    /// <summary>Tells the client's caches about the write, if there is one.</summary>
    public void MarkChanged() => WrittenBy?.MarkChanged(WrittenBy.CachedHashOf(key));

    /// <summary>Writes the arguments of a part that checks that the row is unchanged since it was read.</summary>
    public void WriteCheck(ByteWriter into) =>
        ReadBy!.WriteChange(
            new DataChange
            {
                Action = DataAction.Check,
                Condition = ReadVersion == 0 ? DataCondition.IsAbsent : DataCondition.HasVersion,
                Version = ReadVersion,
                Key = key,
            },
            into
        );

    /// <summary>Writes the arguments of a part that checks that the row still has the time to live that was read.</summary>
    public void WriteTtlCheck(ByteWriter into) =>
        UsedBy!.WriteChange(
            new DataChange
            {
                Action = DataAction.Check,
                Condition = DataCondition.HasTtl,
                Key = key,
                TtlMillis = ReadTtl!.Value.Millis,
            },
            into
        );

    /// <summary>Writes the arguments of a part that only names the row.</summary>
    public void WriteKey(ByteWriter into) => UsedBy!.WriteChange(new DataChange { Action = DataAction.Check, Key = key }, into);

    public void WriteReservation(ReservationMode mode, ByteWriter into) =>
        UsedBy!.WriteChange(
            new DataChange
            {
                Action = DataAction.Check,
                Key = key,
                Value = [(byte)mode],
            },
            into
        );

    public void WriteChange(ByteWriter into) =>
        WrittenBy!.WriteChange(
            new DataChange
            {
                Action = Action,
                Version = Family.Code,
                Key = key,
                Value = Action == DataAction.Add ? StoredNumber.Of(Added) : SetValue,
                TtlMillis = Action == DataAction.Set ? TtlMillis : 0,
            },
            into
        );
}
