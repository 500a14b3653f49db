using Quorate.Wire;

namespace Quorate.Primitives.Maps;

/// <summary>
/// Implements counter maps, which are keyed data that exists from <see cref="Since.CounterMaps"/> on (primitives.md §12).
/// </summary>
internal sealed class CounterMap(KeyedData data) : IPrimitive
{
    /// <summary>Checks whether a kind is the counter map, and the rules of this command know it.</summary>
    public static bool IsKnown(PrimitiveKind kind, Rows rows) => kind == PrimitiveKind.CounterMap && rows.Level >= Since.CounterMaps;

    public AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer) =>
        IsKnown(rows.Kind, rows) ? data.Command(operation, ref arguments, rows, answer) : throw new FunctionException(RowStore.UnknownKind);

    /// <summary>A partition's level rises only with a command, so a read at an earlier level is answered, and finds no rows.</summary>
    public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer) =>
        data.Read(operation, ref arguments, rows, answer);
}
