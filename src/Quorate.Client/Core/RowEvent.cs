namespace Quorate.Client.Core;

/// <summary>The kind of a buffered follow event.</summary>
internal enum RowEventKind : byte
{
    Present,
    Removed,

    /// <summary>The events so far form a complete snapshot at this version.</summary>
    Complete,

    /// <summary>Changes up to this version were skipped, and the follow does not list the rows again.</summary>
    Missed,

    /// <summary>The cursor has advanced without a change.</summary>
    Progress,
}

/// <summary>One event of a follow, as stored in its buffer.</summary>
internal readonly ref struct RowEvent
{
    public RowEventKind Kind { get; init; }
    public bool IsExisting { get; init; }
    public long Version { get; init; }
    public ReadOnlySpan<byte> Key { get; init; }
    public ReadOnlySpan<byte> Value { get; init; }

    /// <summary>Gets the cursor after this event. Only a follow that ends at a gap has one, from the end of its listing on.</summary>
    public FollowCursor? Cursor { get; init; }

    /// <summary>Gets the index of the partition to which the cursor belongs.</summary>
    public int Partition { get; init; }

    /// <summary>Appends the whole event, or nothing if there is no memory for it.</summary>
    public void Write(ByteWriter into)
    {
        const int MaxOtherBytes = 128;
        into.Ensure(Key.Length + Value.Length + MaxOtherBytes);
        into.Byte((byte)Kind);
        into.Bool(IsExisting);
        into.Int64(Version);
        into.Sized(Key);
        into.Sized(Value);
        into.Bool(Cursor.HasValue);
        if (Cursor is not { } cursor)
            return;
        cursor.Write(into);
        into.Int32(Partition);
    }

    public static RowEvent Read(scoped ref ByteReader r)
    {
        var read = new RowEvent
        {
            Kind = (RowEventKind)r.Byte(),
            IsExisting = r.Bool(),
            Version = r.Int64(),
            Key = r.Sized(),
            Value = r.Sized(),
        };
        return r.Bool() ? read with { Cursor = FollowCursor.Read(ref r), Partition = r.Int32() } : read;
    }
}
