using System.Buffers.Binary;
using System.Text.Unicode;
using Quorate.Wire;

namespace Quorate.Primitives.Maps;

/// <summary>
/// Records how the keys of each map are encoded (primitives.md §14). A record counts only while its map has entries. The write that finds
/// a map empty replaces its record, so a record always describes the write that began the map's present content.
/// </summary>
/// <param name="own">A view without locks and budget, for the records and for looking into maps.</param>
internal sealed class KeyFamilies(Rows own)
{
    /// <summary>How many records each new one examines. Entries expire without a command, so records of empty maps must be found.</summary>
    private const int Swept = 2;

    private readonly ByteWriter _scope = new(64);

    /// <summary>Gets the key of the row that holds the name of the last examined record. No map has an empty name.</summary>
    private static ReadOnlySpan<byte> Cursor => [];

    /// <summary>Gets the reason for refusing a key of another family.</summary>
    public static string Mismatch(KeyFamily recorded, KeyFamily family) =>
        $"its keys are of type {recorded}, and this key is of type {family}. Use the same key type, or delete the map first";

    /// <inheritdoc cref="IMapMachine.FamilyOf"/>
    public static KeyFamily Read(RowStore store, PrimitiveKind kind, ReadOnlySpan<byte> name)
    {
        if (kind is not (PrimitiveKind.Map or PrimitiveKind.CounterMap))
            return default;
        var (query, answer) = (new ByteWriter(64), new ByteWriter(16));
        query.Byte((byte)kind);
        query.Sized(name);
        query.Byte((byte)DataOperation.Family);
        default(FenceMark).Write(query);
        store.Query(query.Written, answer);
        var r = new ByteReader(answer.Written);
        return (AnswerCode)r.Byte() == AnswerCode.Done ? KeyFamily.From(r.Int64()) : default;
    }

    /// <summary>Records or checks the family of a key that is about to be written to a map.</summary>
    /// <returns>Why the write is refused, or <see langword="null"/>.</returns>
    public string? Admit(Rows map, KeyFamily family)
    {
        var recorded = RecordOf(map);
        if (recorded == family || map.Level < Since.KeyFamilies)
            return null;
        if (TryGetFirstKey(map, map.Name, out _))
        {
            // Older clients name no family, older maps have none, and a prepared transaction is always finished.
            return !family.IsKnown || !recorded.IsKnown || map.IsFinishing ? null : Mismatch(recorded, family);
        }
        if (family.IsKnown && !recorded.IsKnown)
            Sweep(map);
        BeginRecords(map);
        Span<byte> code = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(code, family.Code);
        if (family.IsKnown)
            own.Put(map.Name, code);
        else
            own.Delete(map.Name);
        return null;
    }

    /// <summary>Removes the record of a map that has no entries any more.</summary>
    public void ForgetIfEmpty(Rows map) => Admit(map, default);

    /// <summary>Answers <see cref="DataOperation.Family"/>.</summary>
    public void Describe(Rows map, ByteWriter answer)
    {
        bool hasEntries = TryGetFirstKey(map, map.Name, out var first);
        bool isText = Utf8.IsValid(first);
        answer.Int64(hasEntries ? RecordOf(map).Code : 0);
        answer.Bool(isText);
    }

    /// <summary>Selects the records of all primitives of the asker's kind. Maps and counter maps have separate names.</summary>
    private void BeginRecords(Rows asker) => own.BeginInternal(asker, RowKeys.FamiliesOf(asker.Kind));

    /// <summary>Gets the recorded family, which has no meaning if the map is empty.</summary>
    public KeyFamily RecordOf(Rows map)
    {
        BeginRecords(map);
        return Find(map.Name);
    }

    /// <summary>Gets the recorded family of any map, which outlasts the command that removes its last entry.</summary>
    public KeyFamily RecordOfMap(Rows asker, ReadOnlySpan<byte> name)
    {
        own.BeginInternal(asker, RowKeys.FamiliesOf(PrimitiveKind.Map));
        return Find(name);
    }

    private KeyFamily Find(ReadOnlySpan<byte> name) =>
        own.TryGet(name, out var record) ? KeyFamily.From(BinaryPrimitives.ReadInt64LittleEndian(record.Value)) : default;

    private bool TryGetFirstKey(Rows asker, ReadOnlySpan<byte> name, out ReadOnlySpan<byte> key)
    {
        _scope.Clear();
        RowKeys.WriteScope(_scope, asker.Kind, name);
        own.BeginInternal(asker, _scope.Written);
        bool isThere = own.TryGetFrom([], out var first);
        key = first.Key;
        return isThere;
    }

    /// <summary>Examines the next records in the order of their names, and removes those of empty maps.</summary>
    private void Sweep(Rows asker)
    {
        BeginRecords(asker);
        byte[] name = own.TryGet(Cursor, out var cursor) ? cursor.Value.ToArray() : [];
        for (int examined = 0; examined < Swept; examined++)
        {
            if (!own.TryGetAfter(name, out var next) && !own.TryGetAfter(Cursor, out next))
                return;
            name = next.Key.ToArray();
            bool isEmpty = !TryGetFirstKey(asker, name, out _);
            BeginRecords(asker);
            if (isEmpty)
                own.Delete(name);
        }
        own.Put(Cursor, name);
    }
}
