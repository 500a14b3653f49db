namespace Quorate.ZooKeeper;

/// <summary>The values that the AdminServer's <c>stat</c> command reports for one connection.</summary>
internal readonly record struct ConnectionSummary(string Remote, bool IsSecure, bool IsReading, int Queued, long Received, long Sent);
