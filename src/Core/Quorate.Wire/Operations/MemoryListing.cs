namespace Quorate.Wire;

/// <summary>What uses the memory budget of one member (<see cref="InventoryOperation.Memory"/>).</summary>
internal sealed record MemoryListing(int Member, long Budget, IReadOnlyList<(string Name, long Bytes)> Parts)
{
    public long Used => Parts.Sum(static part => part.Bytes);

    public static MemoryListing Read(ReadOnlySpan<byte> answer)
    {
        var r = new ByteReader(answer);
        var (member, budget) = (r.Int32(), r.Int64());
        var parts = new List<(string, long)>();
        for (int left = r.Count(sizeof(int) + sizeof(long)); left > 0; left--)
            parts.Add((r.Text(), r.Int64()));
        return new(member, budget, parts);
    }

    public void Write(ByteWriter into)
    {
        into.Int32(Member);
        into.Int64(Budget);
        into.Int32(Parts.Count);
        foreach (var (name, bytes) in Parts)
        {
            into.Text(name);
            into.Int64(bytes);
        }
    }
}
