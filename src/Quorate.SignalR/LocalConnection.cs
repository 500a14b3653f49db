using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Logging;

namespace Quorate.SignalR;

/// <summary>A hub message that is serialized once for all of its recipients.</summary>
internal sealed class OutgoingMessage(IReadOnlyList<SerializedMessage> payloads)
{
    /// <summary>The memory of a queued message, apart from its payloads.</summary>
    private const int Overhead = 128;

    public SerializedHubMessage Message { get; } = new(payloads);

    public int Bytes { get; } = Overhead + payloads.Sum(static payload => payload.Serialized.Length);

    /// <summary>Gets a task source that is completed when the only recipient has been written to, or has been closed.</summary>
    public TaskCompletionSource? Written { get; init; }
}

/// <summary>A connection of this server. Its messages wait in a queue of its own, so that a slow client delays no other.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer and no wait handle, and is used after the disconnection.")]
internal sealed class LocalConnection(HubConnectionContext context, long maxQueuedBytes, ILogger logger)
{
    private readonly Queue<OutgoingMessage> _queue = new();
    private readonly CancellationTokenSource _closed = new();
    private long _queuedBytes;
    private bool _isWriting;
    private bool _isClosed;

    public HubConnectionContext Context => context;

    /// <summary>Gets the user under which the connection is indexed. A hub can change the context's user later.</summary>
    public string? User { get; } = context.UserIdentifier;

    /// <summary>Gets the connection's groups, which <see cref="LocalConnections"/> maintains under its lock.</summary>
    public HashSet<string> Groups { get; } = [];

    public CancellationToken Closed => _closed.Token;

    /// <summary>Writes a message at once if the connection is idle, and otherwise queues it. It never waits or throws.</summary>
    public void Send(OutgoingMessage message)
    {
        bool isIdle;
        bool isTooSlow;
        lock (_queue)
        {
            isIdle = !_isWriting && !_isClosed;
            isTooSlow = !_isClosed && _queuedBytes > maxQueuedBytes;
            if (!isIdle && !isTooSlow && !_isClosed)
            {
                _queue.Enqueue(message);
                _queuedBytes += message.Bytes;
                return;
            }
            _isWriting |= isIdle;
        }
        if (isIdle)
        {
            _ = WriteAllAsync(message);
            return;
        }
        message.Written?.TrySetResult();
        if (isTooSlow)
            Abort();
    }

    /// <summary>Drops the queued messages, and fails the invocations that wait for this client.</summary>
    public void Close()
    {
        lock (_queue)
        {
            (_isClosed, _queuedBytes) = (true, 0);
            while (_queue.TryDequeue(out var dropped))
                dropped.Written?.TrySetResult();
        }
        _closed.Cancel();
    }

    private void Abort()
    {
        logger.LogWarning(
            "The SignalR connection {Connection} is closed, because more than {Bytes} bytes (MaxQueuedBytes) are waiting for it.",
            context.ConnectionId,
            maxQueuedBytes
        );
        Close();

        // Aborting only the transport lets a client with automatic reconnection connect again.
        if (context.Features.Get<Microsoft.AspNetCore.Connections.Features.IConnectionLifetimeFeature>() is { } transport)
            transport.Abort();
        else
            context.Abort();
    }

    private async Task WriteAllAsync(OutgoingMessage first)
    {
        for (var message = first; message is not null; message = TakeNext())
        {
            try
            {
                await context.WriteAsync(message.Message).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                logger.LogWarning(failure, "Cannot write a message to the SignalR connection {Connection}.", context.ConnectionId);
            }
            message.Written?.TrySetResult();
        }
    }

    private OutgoingMessage? TakeNext()
    {
        lock (_queue)
        {
            _isWriting = _queue.TryDequeue(out var next);
            _queuedBytes -= next?.Bytes ?? 0;
            return next;
        }
    }
}
