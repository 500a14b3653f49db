using Quorate.Wire;

namespace Quorate.Simulation.Served;

/// <summary>A <see cref="DataChange"/> that a script can keep between its steps.</summary>
internal sealed record MapChange(DataAction Action, byte[] Key, byte[] Value, DataCondition Condition = default, long Version = 0)
{
    /// <summary>Encodes a number so that keys sort as their numbers do.</summary>
    public static byte[] KeyOf(long number)
    {
        byte[] key = new byte[sizeof(long)];
        System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(key, number);
        return key;
    }

    /// <summary>Writes the arguments of <see cref="DataOperation.Change"/>, without a fence.</summary>
    public static void Write(ByteWriter into, IReadOnlyList<MapChange> changes)
    {
        default(FenceMark).Write(into);
        into.Int32(changes.Count);
        foreach (var (action, key, value, condition, version) in changes)
            new DataChange
            {
                Action = action,
                Key = key,
                Value = value,
                Condition = condition,
                Version = version,
            }.Write(into);
    }

    /// <summary>Writes the parts of a transaction that changes one map. Without changes it has no part.</summary>
    public static void WriteParts(ByteWriter into, byte[] map, IReadOnlyList<MapChange> changes)
    {
        into.Int32(changes.Count == 0 ? 0 : 1);
        if (changes.Count == 0)
            return;
        var arguments = new ByteWriter();
        Write(arguments, changes);
        new TransactionPart
        {
            Kind = PrimitiveKind.Map,
            Name = map,
            Operation = (byte)DataOperation.Change,
            Arguments = arguments.Written,
        }.Write(into);
    }
}
