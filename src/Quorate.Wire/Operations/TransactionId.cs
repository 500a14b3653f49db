namespace Quorate.Wire;

/// <summary>Identifies a transaction that spans partitions.</summary>
/// <param name="Session">The only root session that may decide it, as returned by Begin.</param>
/// <param name="Number">A number that is unique within that session.</param>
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
