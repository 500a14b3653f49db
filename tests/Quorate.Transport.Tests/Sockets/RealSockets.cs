namespace Quorate.Transport.Tests.Sockets;

/// <summary>Runs tests on real sockets and clocks one at a time, and not in parallel with the simulations.</summary>
[CollectionDefinition(nameof(RealSockets), DisableParallelization = true)]
public sealed class RealSockets;
