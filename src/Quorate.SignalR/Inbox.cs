using Microsoft.Extensions.Logging;

namespace Quorate.SignalR;

/// <summary>
/// Passes on the envelopes of each other server once and in order. A quick topic drops messages during a reconnection or a burst, so it
/// requests missing pieces from their sender.
/// </summary>
/// <param name="request">Requests a sender's pieces from a number on.</param>
internal sealed class Inbox(Func<Guid, long, Task<byte[]>> request, Action<Guid, Envelope> deliver, ILogger logger)
{
    /// <summary>Requests delay all senders, so one that fails is repeated only after this time.</summary>
    private const int RetryMillis = 500;

    private const int MaxFailures = 10;
    private const int ForgetAfterMillis = 60 * 60 * 1000;

    private readonly Dictionary<Guid, Sender> _senders = [];

    public async Task ReceiveAsync(Piece piece)
    {
        var sender = SenderOf(piece);
        while (piece.Number > sender.Next)
            if (!await RepairAsync(sender, piece).ConfigureAwait(false))
                return; // this piece is requested too, after the sender's next one
        Accept(sender, piece);
    }

    private Sender SenderOf(Piece piece)
    {
        long now = Environment.TickCount64;
        if (!_senders.TryGetValue(piece.Sender, out var sender))
        {
            foreach (var (id, _) in _senders.Where(other => now - other.Value.HeardAt > ForgetAfterMillis).ToList())
                _senders.Remove(id);
            _senders[piece.Sender] = sender = new Sender { Next = piece.Number };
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
            foreach (var piece in Piece.Split(await request(later.Sender, missing).ConfigureAwait(false)))
                Accept(sender, piece);
        }
        catch (QuorateException failure)
        {
            logger.LogDebug("Cannot request missed messages from the server {Server}. {Reason}", later.Sender, failure.Message);
            sender.RetryAt = Environment.TickCount64 + RetryMillis;
            if (++sender.Failures < MaxFailures)
                return false;
        }
        sender.Failures = 0;
        if (sender.Next == missing)
            Accept(sender, later);
        return true;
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
