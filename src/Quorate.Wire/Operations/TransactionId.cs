namespace Quorate.Wire;

/// <summary>A transaction that spans partitions.</summary>
/// <param name="Session">Identifies the one session of the root that may decide it, as Begin returned it.</param>
/// <param name="Number">Unique in that session.</param>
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
