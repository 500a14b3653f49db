namespace Quorate.Wire;

/// <summary>
/// What a follow has seen before it resumes, so that the member can check it against its history (watches.md §5). Int64 Earliest; Int64
/// LastChange; UInt32 Checksum; UInt32 Branch.
/// </summary>
/// <param name="Earliest">The version after which to start if the member can. It is at most the version of the request.</param>
/// <param name="LastChange">The version of the last change that the follow received.</param>
/// <param name="Checksum">The <see cref="ChecksumOf"/> that change, or 0 if there is nothing to check.</param>
/// <param name="Branch">The last <see cref="MemberFrame.Branch"/> that applied to the follow, or 0.</param>
internal readonly record struct FollowOrigin(long Earliest, long LastChange, uint Checksum, uint Branch)
{
    /// <summary>Computes the checksum of a change, which is never 0.</summary>
    public static uint ChecksumOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Crc32C.Continue(Crc32C.Of(key), value) | 1;

    public void Write(ByteWriter into)
    {
        into.Int64(Earliest);
        into.Int64(LastChange);
        into.UInt32(Checksum);
        into.UInt32(Branch);
    }

    public static FollowOrigin Read(ref ByteReader r) => new(r.Int64(), r.Int64(), r.UInt32(), r.UInt32());
}
