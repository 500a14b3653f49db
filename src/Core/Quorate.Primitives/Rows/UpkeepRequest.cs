using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// A leader's request to raise the rules level and to remove internal records (memory.md §5). Repeating it is harmless.
/// <code>
/// Int32 marker of Since.BoundedRecords; Int32 kept marks; Int64 through version; UInt64 id of each interest
/// </code>
/// </summary>
internal readonly ref struct UpkeepRequest
{
    /// <summary>Gets the number of fence marks that remain at least.</summary>
    public int KeptMarks { get; init; }

    /// <summary>Gets the version of the newest mark that may be evicted, or 0 for none.</summary>
    public long ThroughVersion { get; init; }

    /// <summary>Gets the ids of the interests that end unless a member renews them.</summary>
    public ReadOnlySpan<byte> Interests { get; init; }

    /// <summary>Parses a request without a session. All others of those have the marker of the initial level.</summary>
    public static bool TryRead(ReadOnlySpan<byte> request, out UpkeepRequest read)
    {
        var r = new ByteReader(request);
        bool isUpkeep = r.Int32() == PrimitiveRequest.MarkerOf(Since.BoundedRecords);
        read = new UpkeepRequest
        {
            KeptMarks = r.Int32(),
            ThroughVersion = r.Int64(),
            Interests = r.Bytes(r.Remaining),
        };
        return isUpkeep && r.Ok;
    }

    public byte[] ToBytes()
    {
        var w = new ByteWriter(32);
        w.Int32(PrimitiveRequest.MarkerOf(Since.BoundedRecords));
        w.Int32(KeptMarks);
        w.Int64(ThroughVersion);
        w.Bytes(Interests);
        return w.Written.ToArray();
    }
}
