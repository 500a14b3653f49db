using System.Collections.Concurrent;
using System.Diagnostics;

namespace Quorate.Client.Tests.Support;

/// <summary>Observes the client calls of the current test by their names in traces, and ignores those of other tests.</summary>
internal sealed class TracedCalls : IDisposable
{
    private readonly Activity _test = new("test");
    private readonly ActivityListener _listener;

    public TracedCalls(Action<string>? onStart = null)
    {
        var trace = _test.Start().TraceId;
        _listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == QuorateClient.TelemetryName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStarted = call =>
            {
                if (call.TraceId == trace)
                    onStart?.Invoke(call.OperationName);
            },
            ActivityStopped = call =>
            {
                if (call.TraceId == trace && call.Status != ActivityStatusCode.Error)
                    Succeeded.Enqueue(call.OperationName);
            },
        };
        ActivitySource.AddActivityListener(_listener);
    }

    public ConcurrentQueue<string> Succeeded { get; } = new();

    public void Dispose()
    {
        _listener.Dispose();
        _test.Dispose();
    }
}
