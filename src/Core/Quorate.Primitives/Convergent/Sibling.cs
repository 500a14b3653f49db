namespace Quorate.Primitives.Convergent;

/// <summary>One value of an entry. It stays until a writer that has seen it replaces or removes it.</summary>
internal readonly ref struct Sibling
{
    /// <summary>Bytes of a sibling without its value.</summary>
    public const int HeaderBytes = Dot.Bytes + sizeof(long) + sizeof(int);

    public Dot Dot { get; init; }

    /// <summary>Gets the hybrid clock of the write, for readers that want the last writer.</summary>
    public long Stamp { get; init; }

    public ReadOnlySpan<byte> Value { get; init; }

    public void Write(ByteWriter into)
    {
        Dot.Write(into);
        into.Int64(Stamp);
        into.Sized(Value);
    }

    public static Sibling Read(scoped ref ByteReader r) =>
        new()
        {
            Dot = Dot.Read(ref r),
            Stamp = r.Int64(),
            Value = r.Sized(),
        };

    /// <summary>Returns whether these bytes are a sequence of whole siblings.</summary>
    public static bool AreWellFormed(ReadOnlySpan<byte> siblings)
    {
        var r = new ByteReader(siblings);
        while (!r.AtEnd && r.Ok)
            Read(ref r);
        return r.Ok;
    }

    public static List<Dot> DotsOf(ReadOnlySpan<byte> siblings)
    {
        var dots = new List<Dot>();
        for (var r = new ByteReader(siblings); !r.AtEnd; )
            dots.Add(Read(ref r).Dot);
        return dots;
    }
}
