namespace Quorate.Wire;

/// <summary>Identifies a cross-partition transaction by the only root session that may decide it, and a number within it.</summary>
internal readonly record struct TransactionId(long Session, long Number)
{
    public void Write(ByteWriter into)
    {
        into.Int64(Session);
        into.Int64(Number);
    }

    public static TransactionId Read(scoped ref ByteReader r) => new(r.Int64(), r.Int64());

    public override string ToString() => $"0x{Session:x}.{Number}";
}
