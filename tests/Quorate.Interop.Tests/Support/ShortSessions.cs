namespace Quorate.Interop.Tests.Support;

/// <summary>Provides the options for tests that wait for sessions to expire.</summary>
internal static class ShortSessions
{
    /// <summary>Gets options with which every session has a timeout of four seconds.</summary>
    public static ClusterOptions Options { get; } = new() { TickTime = 200, ElectionTimeoutMs = 500 };
}
