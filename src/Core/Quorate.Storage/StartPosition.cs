namespace Quorate.Storage;

/// <summary>The newest batches that one start of a data directory found in its journals (storage.md §6.5).</summary>
/// <param name="Run">The run number of the start.</param>
/// <param name="Written">The batch in the member's own journal.</param>
/// <param name="Mapped">The batch in the additional journal at level mapped, or 0.</param>
internal readonly record struct StartPosition(ulong Run, ulong Written, ulong Mapped)
{
    public const int Bytes = 24;

    public static void Write(ByteWriter w, ReadOnlySpan<StartPosition> positions)
    {
        w.Int32(positions.Length);
        foreach (var position in positions)
        {
            w.UInt64(position.Run);
            w.UInt64(position.Written);
            w.UInt64(position.Mapped);
        }
    }

    public static StartPosition[] Read(ref ByteReader r)
    {
        var positions = new StartPosition[r.Count(Bytes)];
        for (int i = 0; i < positions.Length; i++)
            positions[i] = new StartPosition(r.UInt64(), r.UInt64(), r.UInt64());
        return positions;
    }
}
