namespace Quorate.Client.Core;

/// <summary>The place of a follow in the changes of one partition (watches.md §5).</summary>
/// <param name="Version">The version of the last change, which may be that of a listed row. Without one, it is that of the listing.</param>
/// <param name="Received">The number of changes received of that version, or 0 if it is complete.</param>
/// <param name="Checksum">The <see cref="Wire.FollowOrigin.ChecksumOf"/> the last change, or 0 if there is none.</param>
/// <param name="Through">The version up to which all changes have been received.</param>
/// <param name="Listed">The version of the listing if it is later than the last change, and otherwise 0.</param>
/// <param name="Branch">A branch that includes <paramref name="Through"/>, or 0 if the member has named none (watches.md §6).</param>
internal readonly record struct FollowCursor(long Version, int Received, uint Checksum, long Through, long Listed = 0, uint Branch = 0)
{
    public void Write(ByteWriter into)
    {
        into.Int64(Version);
        into.Int32(Received);
        into.UInt32(Checksum);
        into.Int64(Through);
        into.Int64(Listed);
        into.UInt32(Branch);
    }

    public static FollowCursor Read(scoped ref ByteReader r) => new(r.Int64(), r.Int32(), r.UInt32(), r.Int64(), r.Int64(), r.UInt32());
}
