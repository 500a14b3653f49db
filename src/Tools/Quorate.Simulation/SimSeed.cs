using System.Buffers.Binary;

namespace Quorate.Simulation;

/// <summary>
/// A source of randomness derived from the simulation's seed. Each member has its own stream, so members do not affect each other's
/// choices.
/// </summary>
internal sealed class SimSeed(ulong seed) : IRandomSource
{
    private Prng _prng = new(seed);

    public void Fill(Span<byte> bytes)
    {
        Span<byte> word = stackalloc byte[8];
        while (bytes.Length > 0)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(word, _prng.Next());
            int n = Math.Min(8, bytes.Length);
            word[..n].CopyTo(bytes);
            bytes = bytes[n..];
        }
    }
}
