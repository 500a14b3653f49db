using Quorate.Commands;

namespace Quorate.Interop.Tests.Ground;

/// <summary>Loopback ports that are this run's alone: a member that was killed finds its port free, whatever other tests run.</summary>
internal static class Ports
{
    public static int Free() => PortClaims.Claim(1) ?? throw new InvalidOperationException("no port is left");

    public static int[] Free(int n) => [.. Enumerable.Range(0, n).Select(static _ => Free())];
}
