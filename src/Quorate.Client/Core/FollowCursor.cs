namespace Quorate.Client.Core;

/// <summary>The place of a follow in the changes of one partition (watches.md §5).</summary>
/// <param name="Version">The version of the last change, or of the listing if there has been no change since.</param>
/// <param name="Received">The number of changes received of that version, or 0 if it is complete.</param>
/// <param name="Checksum">The <see cref="Wire.FollowOrigin.ChecksumOf"/> the last change, or 0 if there is none.</param>
/// <param name="Through">The version up to which all changes have been received.</param>
internal readonly record struct FollowCursor(long Version, int Received, uint Checksum, long Through)
{
    public void Write(ByteWriter into)
    {
        into.Int64(Version);
        into.Int32(Received);
        into.UInt32(Checksum);
        into.Int64(Through);
    }

    public static FollowCursor Read(scoped ref ByteReader r) => new(r.Int64(), r.Int32(), r.UInt32(), r.Int64());
}
