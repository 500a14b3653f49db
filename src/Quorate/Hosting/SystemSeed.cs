using System.Security.Cryptography;

namespace Quorate.Hosting;

/// <summary>The production source of random seeds.</summary>
internal sealed class SystemSeed : IRandomSource
{
    public void Fill(Span<byte> bytes) => RandomNumberGenerator.Fill(bytes);
}
