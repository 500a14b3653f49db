using System.Collections.Concurrent;
using System.Diagnostics;
using Quorate.Runtime.Recorder.Capture;
using Quorate.Transport.Sockets;
using Quorate.Wire.Platform;
using Quorate.ZooKeeper;

namespace Quorate.Hosting;

/// <summary>Runs a member's Kerberos exchanges in order on one thread, and passes each result to the flight recorder.</summary>
/// <param name="wake">Wakes the member's event loop.</param>
internal sealed class KerberosAcceptor(ServiceKeys keys, KerberosNames names, IEventLog eventLog, Recording? recording, Action? wake)
    : IKerberos
{
    private const int MaxWarnings = 32;
    private const int WarningIntervalMillis = 600_000;
    private const int MaxMessageLength = 600;

    private readonly WorkerThreads _thread = new("quorate-kerberos", 1);
    private readonly ConcurrentDictionary<long, KerberosStep> _results = new();
    private readonly Dictionary<long, KerberosExchange> _exchanges = [];
    private readonly HashSet<string> _warnings = [];
    private readonly ReplayCache _replays = new();
    private long _forgetWarningsAt;

    public void Begin(long exchange, ReadOnlySpan<byte> token)
    {
        byte[] copy = token.ToArray();
        long arrivedAt = Stopwatch.GetTimestamp();
        KerberosStep? step = null;
        Action run = () => Complete(exchange, step ??= Step(exchange, copy, arrivedAt));
        if (_thread.TryRun(() => OutOfMemory.Retry(run)) is null)
            Complete(exchange, new(Failure: "the member cannot start a thread; raise its memory or process limit"));
    }

    public KerberosStep? Take(long exchange)
    {
        bool isKnown = _results.TryRemove(exchange, out var step);
        recording?.Metric(isKnown ? 1 : 0);
        if (!isKnown)
            return null;
        return recording is null ? step : new(recording.Digest(step.Reply), recording.Digest(step.User), recording.Digest(step.Failure));
    }

    public void End(long exchange)
    {
        // If no thread can start, none is running, so the caller may use the table.
        if (_thread.TryRun(Release) is null)
            Release();

        void Release()
        {
            if (_exchanges.Remove(exchange, out var ended))
                ended.Dispose();
        }
    }

    private void Complete(long exchange, KerberosStep step)
    {
        _results[exchange] = step;
        wake?.Invoke();
    }

    private KerberosStep Step(long number, byte[] token, long arrivedAt)
    {
        try
        {
            if (!_exchanges.TryGetValue(number, out var exchange))
                _exchanges[number] = exchange = new KerberosExchange(keys, _replays, principal => names.IdentityOf(principal, Warn));
            return exchange.Step(token, arrivedAt);
        }
        catch (Exception error)
        {
            Warn("a login failed: " + error.Message);
            return new(Failure: AuditNames.Printable(error.Message, MaxMessageLength));
        }
    }

    /// <summary>Logs each text once per interval. The log of disconnects omits the cause when many clients fail together.</summary>
    private void Warn(string text)
    {
        if (Environment.TickCount64 >= _forgetWarningsAt)
        {
            _warnings.Clear();
            _forgetWarningsAt = Environment.TickCount64 + WarningIntervalMillis;
        }
        text = AuditNames.Printable(text, MaxMessageLength);
        if (_warnings.Count < MaxWarnings && _warnings.Add(text))
            eventLog.Log(LogEvent.Setting, Severity.Warning, "Kerberos: " + text);
    }
}
