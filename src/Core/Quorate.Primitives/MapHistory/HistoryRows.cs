using System.Buffers.Binary;
using System.Security.Cryptography;
using Quorate.Wire;

namespace Quorate.Primitives.MapHistory;

/// <summary>
/// Reads and writes the rows of one map's history (map-history.md §2). A key is represented by its hash, because the longest key would not
/// fit into the key of a row. Both rows of a change expire together.
/// <code>
/// (empty): <see cref="HistoryHead"/>. It exists while the history is enabled
/// 1, hash, sequence: Int64 the version of the change
/// 2, version, hash: <see cref="StoredChange"/>
/// </code>
/// </summary>
/// <param name="own">A view without locks and budget.</param>
internal sealed class HistoryRows(Rows own)
{
    public const int HashBytes = 16;
    public const int KeyBytes = 1 + HashBytes + sizeof(long);
    public const byte ByKey = 1;
    public const byte ByVersion = 2;

    private readonly ByteWriter _scope = new(64);
    private readonly ByteWriter _value = new(256);

    /// <summary>Gets the view of the selected history.</summary>
    public Rows Rows => own;

    /// <summary>Selects the history of a map, and returns its limits.</summary>
    public HistoryHead Open(Rows asker, ReadOnlySpan<byte> name)
    {
        _scope.Clear();
        RowKeys.WriteScope(_scope, PrimitiveKind.MapHistory, name);
        own.BeginInternal(asker, _scope.Written);
        own.TryGet([], out var head);
        var r = new ByteReader(head.Value);
        return HistoryHead.Read(ref r);
    }

    public void SetHead(in HistoryHead head)
    {
        _value.Clear();
        head.Write(_value);
        own.Put([], _value.Written);
    }

    public static UInt128 HashOf(ReadOnlySpan<byte> key)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(key, hash);
        return BinaryPrimitives.ReadUInt128BigEndian(hash);
    }

    public static Span<byte> IndexKey(Span<byte> into, UInt128 hash, long sequence)
    {
        into[0] = ByKey;
        BinaryPrimitives.WriteUInt128BigEndian(into[1..], hash);
        BinaryPrimitives.WriteInt64BigEndian(into[(1 + HashBytes)..], sequence);
        return into;
    }

    public static (UInt128 Hash, long Sequence) ParseIndexKey(ReadOnlySpan<byte> key) =>
        (BinaryPrimitives.ReadUInt128BigEndian(key[1..]), BinaryPrimitives.ReadInt64BigEndian(key[(1 + HashBytes)..]));

    public static Span<byte> ChangeKey(Span<byte> into, long version, UInt128 hash)
    {
        BinaryPrimitives.WriteUInt128BigEndian(into[(1 + sizeof(long))..], hash);
        return RowKeys.Tagged(into, ByVersion, version);
    }

    /// <summary>Gets the sequence number of a key's latest change, or 0 if it has none.</summary>
    public long LastSequence(UInt128 hash)
    {
        var end = IndexKey(stackalloc byte[KeyBytes], hash, long.MaxValue);
        return own.ScanBack(end).TryNext(end[..(1 + HashBytes)], out var last) ? ParseIndexKey(last.Key).Sequence : 0;
    }

    /// <summary>Gets the row of a key's change with this sequence number.</summary>
    public bool TryFind(UInt128 hash, long sequence, out Row change)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        change = default;
        return own.TryGet(IndexKey(key, hash, sequence), out var index) && own.TryGet(ChangeKey(key, VersionIn(index), hash), out change);
    }

    /// <summary>Records a change at the current version.</summary>
    public void Add(UInt128 hash, in StoredChange change, long ageMillis)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        _value.Clear();
        _value.Int64(own.Version);
        own.Put(IndexKey(key, hash, change.Sequence), _value.Written, lifeMillis: ageMillis);
        _value.Clear();
        change.Write(_value);
        own.Put(ChangeKey(key, own.Version, hash), _value.Written, lifeMillis: ageMillis);
        _value.Trim(RowKeys.MaxKeyBytes);
    }

    /// <summary>Removes a key's change with this sequence number, if it exists.</summary>
    public void Remove(UInt128 hash, long sequence)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        if (!own.TryGet(IndexKey(key, hash, sequence), out var index))
            return;
        long version = VersionIn(index);
        own.Delete(key);
        own.Delete(ChangeKey(key, version, hash));
    }

    /// <summary>Gives a change another maximum age, and returns the bytes that this takes until it is applied.</summary>
    public int SetAge(UInt128 hash, long sequence, long ageMillis)
    {
        if (!TryFind(hash, sequence, out var change) || change.TtlMillis == ageMillis)
            return 0;
        own.ChangeTtl(change.Key, ageMillis);
        own.ChangeTtl(IndexKey(stackalloc byte[KeyBytes], hash, sequence), ageMillis);
        return change.Value.Length;
    }

    private static long VersionIn(in Row index) => BinaryPrimitives.ReadInt64LittleEndian(index.Value);
}
