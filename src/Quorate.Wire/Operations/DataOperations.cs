namespace Quorate.Wire;

/// <summary>
/// Operations on data: maps, variables, counters, id generators, sets, multimaps, trees, countdowns. All are rows by key, in the order of
/// their bytes; a client's library makes keys whose order is that of its values. Each operation begins with a <see cref="FenceMark"/>.
/// </summary>
internal enum DataOperation : byte
{
    /// <summary>
    /// Int32 a count, and so often a <see cref="DataChange"/>: all happen, or none. Answer: Done, then for each change Int64: the new
    /// number of an Add, the number of rows that a RemoveRange removed, or 0. The answer's zxid is the version of all that was written.
    /// No: Int32 the first change whose condition does not hold; Bool whether its row is there; Int64 its version; Sized its value.
    /// </summary>
    Change = 1,

    /// <summary>A read. Sized key. Answer: Done, Int64 version, Sized value. No: there is no such row.</summary>
    Get = 2,

    /// <summary>
    /// A read. Sized the first key; Sized the first one that is not wanted any more (empty: up to the end); Bool from the last one
    /// backwards; Bool whether values are wanted; Int32 the most rows. Answer: Done, Int32 a count, and so often Sized key, Int64
    /// version, Sized value; then Bool whether there are more. A page has up to 256 KiB, and at least one row.
    /// </summary>
    Read = 3,

    /// <summary>
    /// A read. Two keys as in <see cref="Read"/>. Answer: Done, Int64 how many rows; Sized the key at which to go on counting (empty: that
    /// is all), since one answer looks at no more rows than a function may.
    /// </summary>
    Count = 4,

    /// <summary>
    /// Nothing follows the mark. A client sends it once for each grant before its first fenced operation, and waits for the answer:
    /// from then on smaller tokens are refused (primitives.md §4). Answer: Done, or Fenced.
    /// </summary>
    Mark = 5,

    /// <summary>
    /// A read of a map; nothing follows the mark. Answer: Done, Int64 the code of its <see cref="KeyFamily"/> (0 if none is recorded or the
    /// map is empty), Bool whether the map is empty or its first key is UTF-8.
    /// </summary>
    Family = 6,
}

/// <summary>
/// Under which grant something is done: Byte kind (0: none, and nothing follows), Sized name of the line, Int64 token. With a smaller token
/// than one that was marked for that line every operation is answered with <see cref="AnswerCode.Fenced"/>.
/// </summary>
internal readonly ref struct FenceMark
{
    public PrimitiveKind Kind { get; init; }
    public ReadOnlySpan<byte> Name { get; init; }
    public long Token { get; init; }

    public void Write(ByteWriter into)
    {
        into.Byte((byte)Kind);
        if (Kind == default) return;
        into.Sized(Name);
        into.Int64(Token);
    }

    public static FenceMark Read(scoped ref ByteReader r)
    {
        var kind = (PrimitiveKind)r.Byte();
        return kind == default ? default : new FenceMark { Kind = kind, Name = r.Sized(), Token = r.Int64() };
    }
}

/// <summary>What becomes of a row.</summary>
internal enum DataAction : byte
{
    /// <summary>It has this value from now on; it is made if there is none.</summary>
    Set = 1,
    Remove = 2,

    /// <summary>Its value is an Int64, and the change's is added to it. A row that is not there counts as 0.</summary>
    Add = 3,

    /// <summary>Only its time to live begins anew.</summary>
    Expire = 4,

    /// <summary>
    /// Removes rows from <see cref="DataChange.Key"/> up to <see cref="DataChange.Value"/>, which is a key here (empty: up to the end). At
    /// most as many as fit into one transaction: whoever wants all gone repeats it until 0 were removed.
    /// </summary>
    RemoveRange = 5,

    /// <summary>Nothing: only the condition counts. For whoever has read a row and changes others.</summary>
    Check = 6,
}

/// <summary>When a change may happen.</summary>
internal enum DataCondition : byte
{
    Always = 0,
    IsAbsent = 1,
    IsThere = 2,

    /// <summary>The row has <see cref="DataChange.Version"/>.</summary>
    HasVersion = 3,
}

/// <summary>One change of <see cref="DataOperation.Change"/>.</summary>
internal readonly ref struct DataChange
{
    /// <summary>In <see cref="LifeMillis"/>: the row keeps the time to live that it has, and it begins anew.</summary>
    public const long KeepLife = -1;

    public DataAction Action { get; init; }
    public DataCondition Condition { get; init; }

    /// <summary>Gets the version that the condition asks for. With any other condition it may be the code of a key family.</summary>
    public long Version { get; init; }

    /// <summary>Gets how the key is encoded. It travels in a field that earlier releases ignore, so clients always send it.</summary>
    public KeyFamily Family => Condition == DataCondition.HasVersion ? default : KeyFamily.From(Version);

    public ReadOnlySpan<byte> Key { get; init; }
    public ReadOnlySpan<byte> Value { get; init; }

    /// <summary>How long the row lives from now on, if nothing else happens to it; 0: for ever.</summary>
    public long LifeMillis { get; init; }

    /// <summary>It goes with the session of whoever makes this change. Else it is nobody's, also if it was somebody's.</summary>
    public bool IsOwned { get; init; }

    public void Write(ByteWriter into)
    {
        into.Byte((byte)Action);
        into.Byte((byte)Condition);
        into.Int64(Version);
        into.Sized(Key);
        into.Sized(Value);
        into.Int64(LifeMillis);
        into.Bool(IsOwned);
    }

    public static DataChange Read(scoped ref ByteReader r) => new()
    {
        Action = (DataAction)r.Byte(), Condition = (DataCondition)r.Byte(), Version = r.Int64(), Key = r.Sized(), Value = r.Sized(),
        LifeMillis = r.Int64(), IsOwned = r.Bool(),
    };
}
