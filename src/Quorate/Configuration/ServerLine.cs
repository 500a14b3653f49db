namespace Quorate;

/// <summary>A <c>server.N</c> line of a ZooKeeper configuration.</summary>
/// <param name="ClientAddress">The address after the semicolon, as HOST:PORT, or an empty string.</param>
internal sealed record ServerLine(long Id, string Host, int QuorumPort, int ElectionPort, bool IsObserver, string ClientAddress);
