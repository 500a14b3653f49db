using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Integrations;

namespace Quorate.SignalR;

/// <summary>Delays a server's stop until the others have its messages, because they cannot request missed ones afterward.</summary>
internal sealed class FinalDelivery(OwnerRequests owners, string topic, TimeSpan timeout, ILogger logger)
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(15);

    /// <summary>The time until which the last message can be sent again, or 0 if there is none to wait for.</summary>
    private long _keptUntil;

    public void OnSent() => Volatile.Write(ref _keptUntil, Environment.TickCount64 + SentPieces.MaxAgeMillis);

    /// <summary>Sends a request about a connection that does not exist. A server of any release answers it after all earlier messages.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _keptUntil, 0) < Environment.TickCount64)
            return;
        try
        {
            using var deadline = new TimeLimit(timeout < s_maxWait ? timeout : s_maxWait, cancellationToken);
            string id = Guid.NewGuid().ToString("N");
            await owners.SendAsync(new(EnvelopeKind.RemoveFromGroup, [id, id]) { Id = id }, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            logger.LogWarning(
                "The SignalR backplane {Topic} is stopping, and its last messages may be lost. {Reason}",
                topic,
                failure is OperationCanceledException or QuorateOutcomeUnknownException
                    ? "Not every server confirmed them in time."
                    : failure.Message
            );
        }
    }
}

/// <summary>Waits for the messages of all hubs when the host stops, and again for those that other services sent while they stopped.</summary>
internal sealed class FinalDeliveryService : IHostedLifecycleService
{
    private readonly ConcurrentQueue<FinalDelivery> _hubs = new();

    public void Add(FinalDelivery hub) => _hubs.Enqueue(hub);

    public Task StopAsync(CancellationToken cancellationToken) => Task.WhenAll(_hubs.Select(hub => hub.WaitAsync(cancellationToken)));

    public Task StoppedAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
