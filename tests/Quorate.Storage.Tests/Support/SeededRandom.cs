namespace Quorate.Storage.Tests;

/// <summary>A deterministic source of random bytes.</summary>
public sealed class SeededRandom(ulong seed) : IRandomSource
{
    private Prng _prng = new(seed);

    public void Fill(Span<byte> bytes)
    {
        for (int i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)_prng.Next();
    }
}
