namespace Quorate.Client.Core;

/// <summary>The kind of a buffered follow event.</summary>
internal enum RowEventKind : byte
{
    Present,
    Removed,

    /// <summary>The events so far form a complete snapshot at this version.</summary>
    Complete,

    /// <summary>Changes up to this version were skipped, and the rows cannot be listed.</summary>
    Missed,
}

/// <summary>One event of a follow, as stored in its buffer.</summary>
internal readonly ref struct RowEvent
{
    public RowEventKind Kind { get; init; }
    public bool IsExisting { get; init; }
    public long Version { get; init; }
    public ReadOnlySpan<byte> Key { get; init; }
    public ReadOnlySpan<byte> Value { get; init; }

    public void Write(ByteWriter into)
    {
        into.Byte((byte)Kind);
        into.Bool(IsExisting);
        into.Int64(Version);
        into.Sized(Key);
        into.Sized(Value);
    }

    public static RowEvent Read(scoped ref ByteReader r) =>
        new()
        {
            Kind = (RowEventKind)r.Byte(),
            IsExisting = r.Bool(),
            Version = r.Int64(),
            Key = r.Sized(),
            Value = r.Sized(),
        };
}
