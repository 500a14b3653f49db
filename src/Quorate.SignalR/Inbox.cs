using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Quorate.SignalR;

/// <summary>
/// Passes on the envelopes of each other server once and in order. A quick topic drops messages during a reconnection or a burst, so it
/// requests missing pieces from their sender.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class Inbox(Func<Guid, PieceRequest, Task<byte[]>> request, Action<Guid, Envelope> deliver, ILogger logger)
{
    /// <summary>Requests delay all senders, so one that fails is repeated only after this time.</summary>
    private const int RetryMillis = 500;

    private const int MaxFailures = 10;
    private const int MaxHeld = 64;
    private const int PromptMillis = 20;
    private const int ForgetAfterMillis = 60 * 60 * 1000;

    private readonly Dictionary<Guid, Sender> _senders = [];
    private readonly SemaphoreSlim _exclusive = new(1);
    private readonly long _startedAt = Environment.TickCount64;

    public async Task ReceiveAsync(Piece piece)
    {
        await _exclusive.WaitAsync().ConfigureAwait(false);
        try
        {
            var sender = SenderOf(piece);
            if (sender.Held.Count == MaxHeld)
                sender.Held.Dequeue(); // it is requested with the other missing pieces
            sender.Held.Enqueue(piece);
            await PassOnAsync(sender).ConfigureAwait(false);
        }
        finally
        {
            _exclusive.Release();
        }
    }

    /// <summary>Waits, and continues the repairs of senders that have gone quiet.</summary>
    public async Task RetryAsync(CancellationToken stopping)
    {
        await Task.Delay(RetryMillis, stopping).ConfigureAwait(false);
        await _exclusive.WaitAsync(stopping).ConfigureAwait(false);
        try
        {
            foreach (var sender in _senders.Values)
                await PassOnAsync(sender).ConfigureAwait(false);
        }
        finally
        {
            _exclusive.Release();
        }
    }

    private async Task PassOnAsync(Sender sender)
    {
        while (sender.Held.TryPeek(out var piece))
        {
            if (!sender.IsStartUnknown && piece.Number <= sender.Next)
                Accept(sender, sender.Held.Dequeue());
            else if (!await RepairAsync(sender, piece).ConfigureAwait(false))
                return;
        }
    }

    private Sender SenderOf(Piece piece)
    {
        long now = Environment.TickCount64;
        if (!_senders.TryGetValue(piece.Sender, out var sender))
        {
            foreach (var (id, _) in _senders.Where(other => now - other.Value.HeardAt > ForgetAfterMillis).ToList())
                _senders.Remove(id);
            _senders[piece.Sender] = sender = new Sender { Next = piece.Number, IsStartUnknown = piece.Number > 0 };
        }
        sender.HeardAt = now;
        return sender;
    }

    /// <summary>Receives or skips some of the pieces before this one. Returns false if that must wait.</summary>
    private async Task<bool> RepairAsync(Sender sender, Piece later)
    {
        if (Environment.TickCount64 < sender.RetryAt)
            return false;
        long missing = sender.Next;
        try
        {
            if (sender.IsStartUnknown)
            {
                sender.Next = Math.Min(sender.Next, await FindStartAsync(later.Sender).ConfigureAwait(false));
                (sender.IsStartUnknown, sender.Failures) = (false, 0);
                return true;
            }
            foreach (var piece in Piece.Split(await request(later.Sender, new(missing)).ConfigureAwait(false)))
                Accept(sender, piece);
        }
        catch (QuorateException failure)
        {
            logger.LogDebug("Cannot request missed messages from the server {Server}. {Reason}", later.Sender, failure.Message);
            sender.RetryAt = Environment.TickCount64 + RetryMillis;
            if (++sender.Failures < MaxFailures)
                return false;
            if (sender.IsStartUnknown)
                logger.LogWarning("Earlier messages from the SignalR server {Server} may be missing: it does not answer.", later.Sender);
        }
        (sender.IsStartUnknown, sender.Failures) = (false, 0);
        if (sender.Next == missing)
            Accept(sender, later);
        return true;
    }

    /// <summary>Asks a sender for the number of its first piece since this server started. A delay makes the answer too high.</summary>
    private async Task<long> FindStartAsync(Guid sender)
    {
        long start = long.MaxValue;
        for (int attempt = 0; attempt < 2; attempt++)
        {
            long askedAt = Environment.TickCount64;
            long age = Math.Min(askedAt - _startedAt, ForgetAfterMillis / 2); // a forgotten sender's earlier pieces were received
            foreach (var piece in Piece.Split(await request(sender, PieceRequest.FirstWithin(age)).ConfigureAwait(false)))
                start = Math.Min(start, piece.Number);
            if (Environment.TickCount64 - askedAt < PromptMillis)
                break;
        }
        return start;
    }

    private void Accept(Sender sender, Piece piece)
    {
        if (piece.Number < sender.Next)
            return;
        if (piece.Number > sender.Next)
        {
            logger.LogWarning(
                "Messages from the SignalR server {Server} were lost, because it could not send them again in time.",
                piece.Sender
            );
            sender.Partial = null;
        }
        sender.Next = piece.Data.Count == 0 ? piece.Number : piece.Number + 1;
        if (piece.Data.Count > 0 && sender.Assemble(piece) is { } batch)
            foreach (var envelope in Envelope.ReadAll(batch))
                deliver(piece.Sender, envelope);
    }

    private sealed class Sender
    {
        public long Next { get; set; }

        /// <summary>Gets or sets whether pieces before the first one that arrived may have been missed.</summary>
        public bool IsStartUnknown { get; set; }

        /// <summary>Gets the pieces that wait for a repair. They are passed on even if the sender has stopped.</summary>
        public Queue<Piece> Held { get; } = new();

        public long HeardAt { get; set; }
        public long RetryAt { get; set; }
        public int Failures { get; set; }

        /// <summary>Gets or sets the beginning of a large batch.</summary>
        public MemoryStream? Partial { get; set; }

        /// <summary>Returns the batch that this piece completes, unless its beginning was lost.</summary>
        public ArraySegment<byte>? Assemble(Piece piece)
        {
            if (piece is { IsFirst: true, IsLast: true })
                return piece.Data;
            var batch = piece.IsFirst ? new MemoryStream() : Partial;
            batch?.Write(piece.Data);
            Partial = piece.IsLast ? null : batch;
            return piece.IsLast && batch is not null
                ? new ArraySegment<byte>(batch.GetBuffer(), 0, (int)batch.Length)
                : (ArraySegment<byte>?)null;
        }
    }
}
