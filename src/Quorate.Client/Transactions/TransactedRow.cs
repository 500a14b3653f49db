using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Identifies a row among those of one client. The key is in hexadecimal.</summary>
internal readonly record struct RowName(PartitionClient At, PrimitiveKind Kind, string Name, string Key);

/// <summary>A row as one transaction has read it, and as it will leave it.</summary>
internal sealed class TransactedRow(byte[] key)
{
    /// <summary>The view through which it was read; null: it was not.</summary>
    public DataRows? ReadBy { get; private set; }

    /// <summary>What was read; 0: there was none.</summary>
    public long ReadVersion { get; private set; }

    public DataRows? WrittenBy { get; private set; }

    /// <summary>Gets a view through which the row was read or written, or null if its read did not complete.</summary>
    public DataRows? UsedBy => ReadBy ?? WrittenBy;

    /// <summary>As it stands in this transaction; null: there is none.</summary>
    public byte[]? Value { get; private set; }

    /// <summary>Its version, or 0 when it is this transaction's own.</summary>
    public long Version => WrittenBy is null ? ReadVersion : 0;

    /// <summary>What was added to a number since it was read, or without reading it.</summary>
    public long Added { get; private set; }

    private DataAction Action { get; set; }

    private KeyFamily Family { get; set; }

    /// <summary>Nobody has to be asked how it stands. What is only added to is not known by that.</summary>
    public bool IsKnown => ReadBy is not null || (WrittenBy is not null && Action != DataAction.Add);

    /// <summary>Of two that read it at once the first counts.</summary>
    public void Read(DataRows by, long version, byte[]? value)
    {
        if (!IsKnown) (ReadBy, ReadVersion, Value) = (by, version, value);
    }

    public void Set(DataRows by, byte[] value, KeyFamily family = default) =>
        (WrittenBy, Action, Value, Family) = (by, DataAction.Set, value, family);

    public void Remove(DataRows by) => (WrittenBy, Action, Value) = (by, DataAction.Remove, null);

    public void Add(DataRows by, long amount)
    {
        if (Overflows(Added, amount))
            throw new OverflowException($"Cannot add {amount} to {by}: the sum of this transaction's additions does not fit in 64 bits.");
        (WrittenBy, Action, Added) = (by, DataAction.Add, Added + amount);
    }

    /// <summary>Gets the value of a counter that was read, including this transaction's additions.</summary>
    public long Sum()
    {
        long read = Value is { } value ? new ByteReader(value).Int64() : 0;
        return Overflows(read, Added)
            ? throw new InvalidOperationException($"Cannot add {Added} to {WrittenBy}, which is {read}: the sum does not fit in 64 bits.")
            : read + Added;
    }

    private static bool Overflows(long number, long amount) =>
        amount > 0 ? number > long.MaxValue - amount : number < long.MinValue - amount;

    /// <summary>It must be as it was read.</summary>
    public DataChange Check => new()
    {
        Action = DataAction.Check, Condition = ReadVersion == 0 ? DataCondition.IsAbsent : DataCondition.HasVersion, Version = ReadVersion,
        Key = key,
    };

    /// <summary>Writes the arguments of a part that only names the row.</summary>
    public void WriteKey(ByteWriter into)
    {
        into.Int32(1);
        new DataChange { Action = DataAction.Check, Key = key }.Write(into);
    }

    public void WriteChange(ByteWriter into)
    {
        var number = new ByteWriter(sizeof(long));
        number.Int64(Added);
        new DataChange
        {
            Action = Action, Version = Family.Code, Key = key, Value = Action == DataAction.Add ? number.Written : Value,
            LifeMillis = Action == DataAction.Set ? DataChange.KeepLife : 0,
        }.Write(into);
    }
}
