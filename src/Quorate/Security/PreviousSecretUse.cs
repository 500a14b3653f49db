using System.Net;

namespace Quorate.Hosting;

/// <summary>Records when a caller has last relied on <c>previousSecret</c>, and logs its address (secret.md §7). It is thread-safe.</summary>
internal sealed class PreviousSecretUse(IEventLog eventLog)
{
    /// <summary>Bounds the memory and the log lines that callers can cause.</summary>
    private const int MaxAddresses = 1024;

    private readonly HashSet<IPAddress> _logged = [];
    private long _lastMillis;

    /// <summary>Gets the Unix time of the last use, or 0 if there was none since the member started.</summary>
    public long LastMillis => Volatile.Read(ref _lastMillis);

    public void Record(IPAddress? from)
    {
        Volatile.Write(ref _lastMillis, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        lock (_logged)
            if (from is null || _logged.Count == MaxAddresses || !_logged.Add(from))
                return;
        eventLog.Log(
            LogEvent.Setting,
            Severity.Info,
            $"previousSecret: a client at {from} has used it. Give that client the new secret or key before you remove the setting"
        );
    }
}
