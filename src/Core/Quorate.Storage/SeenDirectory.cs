namespace Quorate.Storage;

/// <summary>
/// The last known progress of another member's data directory. A directory that starts from an earlier state is an older copy (storage.md
/// §6.5).
/// </summary>
/// <param name="Member">The member.</param>
/// <param name="Directory">The directory id. Progress is comparable only under the same id.</param>
/// <param name="Run">The number of starts.</param>
/// <param name="Incarnation">The process incarnation, which distinguishes two copies that were started equally often.</param>
/// <param name="Written">The newest journal batch known to be durable.</param>
internal readonly record struct SeenDirectory(ReplicaId Member, ulong Directory, ulong Run, ulong Incarnation, ulong Written)
{
    /// <summary>The encoded size.</summary>
    public const int Bytes = 33;

    public static SeenDirectory Read(ref ByteReader r) => new(new ReplicaId(r.Byte()), r.UInt64(), r.UInt64(), r.UInt64(), r.UInt64());

    public void Write(ByteWriter w)
    {
        w.Byte(Member.Value);
        w.UInt64(Directory);
        w.UInt64(Run);
        w.UInt64(Incarnation);
        w.UInt64(Written);
    }
}
