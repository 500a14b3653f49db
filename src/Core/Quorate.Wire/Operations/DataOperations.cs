using System.Buffers.Binary;

namespace Quorate.Wire;

/// <summary>
/// Operations on maps, variables, counters, counter maps, id generators, sets, multimaps, trees and countdowns. All of them store rows in
/// the byte order of their keys, and clients encode keys so that this order matches that of the values. The arguments of each operation
/// start with a <see cref="FenceMark"/>.
/// </summary>
internal enum DataOperation : byte
{
    /// <summary>
    /// Applies changes atomically. Int32 count; each <see cref="DataChange"/>. Answer: Done, and one Int64 per change: the new value after
    /// Add, the number of rows removed by RemoveRange, 1 for a Set that has kept a time to live (from <see cref="Since.KeptTtlReports"/>
    /// on), or 0. The answer's zxid is the version of all written rows. No: Int32 index of the
    /// first failed condition; Bool whether its row exists; Int64 version; Sized value.
    /// </summary>
    Change = 1,

    /// <summary>Reads one row. Sized key. Answer: Done, Int64 version, Sized value; or No if the row does not exist.</summary>
    Get = 2,

    /// <summary>
    /// Reads a page of up to 256 KiB, but at least one row. Sized first key; Sized exclusive end key (empty for no end); Bool descending;
    /// Bool whether to include values; Int32 maximum rows. Answer: Done, Int32 count; Sized key, Int64 version and Sized value for each;
    /// Bool whether there are more. A partition of a group that is partitioned by key also accepts a final Int32 maximum bytes. If even
    /// the first row exceeds that, the answer has no rows, and ends with that row's Sized key.
    /// </summary>
    Read = 3,

    /// <summary>
    /// Counts rows. Two keys as in <see cref="Read"/>. Answer: Done, Int64 count; Sized key at which to continue (empty if finished),
    /// because one request visits a bounded number of rows.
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

    /// <summary>
    /// Sets an entry of a map and evicts others to stay within a size limit, from <see cref="Since.BoundedMaps"/> on (primitives.md §17).
    /// Int32 1; a <see cref="DataChange"/> that sets without a condition; Int64 the limit in bytes. Answer: Done; or No if it has only
    /// evicted entries, and must be repeated.
    /// </summary>
    SetBounded = 50,

    /// <summary>
    /// Searches the keys of a map with bounded work. <see cref="BrowseQuery"/>. Answer: as for <see cref="Family"/>; Int32 count; each
    /// <see cref="BrowsedRow"/>; Sized key at which to continue (empty if finished). A page can be empty although another one follows.
    /// </summary>
    Browse = 51,

    /// <summary>
    /// Takes tokens from the bucket in an entry of a map, from <see cref="Since.TokenBuckets"/> on (primitives.md §18). Int32 1; a
    /// <see cref="DataChange"/> that sets without a condition, whose value is ignored; <see cref="TokenBucket"/>; Int64 the caller's time;
    /// <see cref="TokenRequest"/>. Answer: Done, Int64 the tokens taken; Sized <see cref="BucketState"/>.
    /// </summary>
    TakeTokens = 52,
}

/// <summary>
/// The grant that fences an operation: Byte kind (0 for none, and nothing follows); Sized name of the lock or election; Int64 token. An
/// operation with a token below the recorded one is answered with <see cref="AnswerCode.Fenced"/>.
/// </summary>
internal readonly ref struct FenceMark
{
    public PrimitiveKind Kind { get; init; }
    public ReadOnlySpan<byte> Name { get; init; }
    public long Token { get; init; }

    public void Write(ByteWriter into)
    {
        into.Byte((byte)Kind);
        if (Kind == default)
            return;
        into.Sized(Name);
        into.Int64(Token);
    }

    public static FenceMark Read(scoped ref ByteReader r)
    {
        var kind = (PrimitiveKind)r.Byte();
        return kind == default
            ? default
            : new FenceMark
            {
                Kind = kind,
                Name = r.Sized(),
                Token = r.Int64(),
            };
    }
}

/// <summary>The action that a <see cref="DataChange"/> performs on a row.</summary>
internal enum DataAction : byte
{
    /// <summary>Sets the value, and creates the row if necessary.</summary>
    Set = 1,
    Remove = 2,

    /// <summary>Adds to an Int64 value. A missing row counts as 0.</summary>
    Add = 3,

    /// <summary>Restarts the time to live, and keeps the value.</summary>
    Expire = 4,

    /// <summary>
    /// Removes rows from <see cref="DataChange.Key"/> up to the key in <see cref="DataChange.Value"/> (empty for no end). It removes only
    /// as many as fit in one transaction, so the client repeats it until the result is 0.
    /// </summary>
    RemoveRange = 5,

    /// <summary>Only checks the condition, for a client that read this row and changes others.</summary>
    Check = 6,
}

/// <summary>The precondition of a <see cref="DataChange"/>.</summary>
internal enum DataCondition : byte
{
    Always = 0,
    IsAbsent = 1,
    Exists = 2,

    /// <summary>The row has <see cref="DataChange.Version"/>.</summary>
    HasVersion = 3,

    /// <summary>The row has <see cref="DataChange.TtlMillis"/>, from <see cref="Since.TtlConditions"/> on. A missing row has 0.</summary>
    HasTtl = 4,
}

/// <summary>One change of <see cref="DataOperation.Change"/>.</summary>
internal readonly ref struct DataChange
{
    /// <summary>A value of <see cref="TtlMillis"/> that restarts the row's existing time to live.</summary>
    public const long KeepTtl = -1;

    public DataAction Action { get; init; }
    public DataCondition Condition { get; init; }

    /// <summary>
    /// Gets the version that the condition asks for. With any other condition it may be the code of a map's key family, or the length of
    /// the key with which a multimap's row begins (keys.md §3).
    /// </summary>
    public long Version { get; init; }

    /// <summary>Gets how the key is encoded. It travels in a field that earlier releases ignore, so clients always send it.</summary>
    public KeyFamily Family => Condition == DataCondition.HasVersion ? default : KeyFamily.From(Version);

    public ReadOnlySpan<byte> Key { get; init; }
    public ReadOnlySpan<byte> Value { get; init; }

    /// <summary>Gets the row's time to live from now, or 0 if it does not expire.</summary>
    public long TtlMillis { get; init; }

    /// <summary>Gets whether the row is deleted when the writing session ends. Otherwise any earlier owner is cleared.</summary>
    public bool IsOwned { get; init; }

    public void Write(ByteWriter into)
    {
        into.Byte((byte)Action);
        into.Byte((byte)Condition);
        into.Int64(Version);
        into.Sized(Key);
        into.Sized(Value);
        into.Int64(TtlMillis);
        into.Bool(IsOwned);
    }

    /// <summary>Writes a list that contains only this change.</summary>
    public void WriteAsList(ByteWriter into)
    {
        into.Int32(1);
        Write(into);
    }

    public static DataChange Read(scoped ref ByteReader r) =>
        new()
        {
            Action = (DataAction)r.Byte(),
            Condition = (DataCondition)r.Byte(),
            Version = r.Int64(),
            Key = r.Sized(),
            Value = r.Sized(),
            TtlMillis = r.Int64(),
            IsOwned = r.Bool(),
        };
}

/// <summary>Encodes the value of a counter's row.</summary>
internal static class StoredNumber
{
    public static byte[] Of(long number)
    {
        byte[] bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        return bytes;
    }
}
