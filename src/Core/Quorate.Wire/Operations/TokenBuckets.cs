namespace Quorate.Wire;

/// <summary>The value of a map entry that is a token bucket (primitives.md §18). Release 0.2.0 stores the same bytes.</summary>
/// <param name="Tokens">The tokens that were left by the last write.</param>
/// <param name="FilledTicks">The time up to which tokens were added. It only moves forward, so each period counts once.</param>
internal readonly record struct BucketState(long Tokens, long FilledTicks)
{
    private const int Bytes = 2 * sizeof(long);

    /// <summary>Decodes a value, or returns <see langword="null"/> if it is not a bucket.</summary>
    public static BucketState? Read(ReadOnlySpan<byte> value)
    {
        var r = new ByteReader(value);
        return value.Length == Bytes ? new(r.Int64(), r.Int64()) : null;
    }

    public byte[] ToBytes()
    {
        var w = new ByteWriter(Bytes);
        w.Int64(Tokens);
        w.Int64(FilledTicks);
        return w.Written.ToArray();
    }
}

/// <summary>The size and the rate of a token bucket. Times are in ticks of 100 ns.</summary>
internal readonly record struct TokenBucket(int Limit, int TokensPerPeriod, long PeriodTicks)
{
    public bool IsValid => Limit > 0 && TokensPerPeriod > 0 && PeriodTicks > 0;

    public static TokenBucket Read(ref ByteReader r) => new(r.Int32(), r.Int32(), r.Int64());

    public void Write(ByteWriter into)
    {
        into.Int32(Limit);
        into.Int32(TokensPerPeriod);
        into.Int64(PeriodTicks);
    }

    /// <summary>Adds the tokens of the periods that have passed. A bucket without a stored state is full.</summary>
    public BucketState Fill(BucketState? stored, long nowTicks)
    {
        if (stored is not var (tokens, filled))
            return new(Limit, nowTicks);
        long periods = Math.Max(0, (nowTicks - filled) / PeriodTicks);
        long more = periods >= Limit ? Limit : periods * TokensPerPeriod;
        long counted = periods * PeriodTicks;
        Mutants.Swap(Mutant.TokensAddedTwice, ref counted, 0);
        return new(Math.Min(Limit, tokens + more), filled + counted);
    }

    /// <summary>Takes the tokens that a request chooses, and returns their number and the new state.</summary>
    public (long Taken, BucketState After) Take(BucketState? stored, long nowTicks, TokenRequest request)
    {
        var full = Fill(stored, nowTicks);
        long taken = request.Choose(full.Tokens);
        return (taken, full with { Tokens = Math.Min(full.Tokens - taken, Limit) });
    }
}

/// <summary>What one instance of an application asks of a token bucket.</summary>
/// <param name="Needed">The tokens to take completely or not at all. A negative number returns tokens.</param>
/// <param name="Others">Further amounts, each of which is taken too if it fits.</param>
/// <param name="Ahead">The most tokens to prefetch. At most a sixteenth of what remains above the reserve is prefetched.</param>
/// <param name="Reserve">The tokens that are never prefetched.</param>
internal sealed record TokenRequest(long Needed, int[] Others, int Ahead = 0, int Reserve = 0)
{
    public const int MaxOthers = 1_000;

    public bool IsValid => Others.Length <= MaxOthers && Ahead >= 0 && Reserve >= 0 && Array.TrueForAll(Others, static n => n >= 0);

    public static TokenRequest Read(ref ByteReader r)
    {
        long needed = r.Int64();
        int[] others = new int[r.Count(sizeof(int))];
        for (int i = 0; i < others.Length; i++)
            others[i] = r.Int32();
        return new(needed, others, r.Int32(), r.Int32());
    }

    public void Write(ByteWriter into)
    {
        into.Int64(Needed);
        into.Int32(Others.Length);
        foreach (int other in Others)
            into.Int32(other);
        into.Int32(Ahead);
        into.Int32(Reserve);
    }

    /// <summary>Returns how many of the available tokens to take.</summary>
    public long Choose(long available)
    {
        if (Needed <= 0)
            return Needed;
        if (Needed > available)
            return 0;
        long taken = Needed;
        foreach (int other in Others)
            if (taken + other <= available)
                taken += other;
        return taken + Math.Clamp((available - taken - Reserve) / 16, 0, Ahead);
    }
}
