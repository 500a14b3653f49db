using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Quorate.Integrations;

namespace Quorate.SignalR;

/// <summary>
/// Publishes a server's envelopes in order. Those that arrive while a piece is in flight form the next batch. While the cluster does not
/// respond, pieces are only kept, so that senders do not wait for it. The other servers request them afterward.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The writer holds only a memory stream.")]
internal sealed class Outbox(QuorateTopic<byte[]> topic, SentPieces sent, ILogger logger)
{
    /// <summary>The size of the next batch from which senders wait.</summary>
    private const int MaxPendingBytes = 256 * 1024;

    private static readonly TimeSpan s_stalledAfter = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_announceInterval = TimeSpan.FromSeconds(1);

    private readonly Channel<bool> _wakeups = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );
    private readonly BinaryWriter _pending = new(new MemoryStream(), Encoding.UTF8);
    private TaskCompletionSource? _drained;
    private Task? _publishing;
    private bool _isFailing;
    private bool _isClosed;

    /// <summary>Adds an envelope. The task waits only while senders are faster than the cluster.</summary>
    public Task AddAsync(Envelope envelope)
    {
        lock (_pending)
        {
            if (_isClosed)
                return Task.CompletedTask;
            long length = _pending.BaseStream.Length;
            try
            {
                envelope.Write(_pending);
            }
            catch
            {
                _pending.BaseStream.SetLength(length); // for example, a target is null
                throw;
            }
            if (length == 0)
                _wakeups.Writer.TryWrite(true);
            return _pending.BaseStream.Length < MaxPendingBytes
                ? Task.CompletedTask
                : (_drained ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Ignores further envelopes, and publishes those that have been added, such as answers, if the cluster responds.</summary>
    public async Task CloseAsync()
    {
        lock (_pending)
            _isClosed = true;
        await PublishPendingAsync().ConfigureAwait(false);
    }

    /// <summary>Waits until the next announcement is due, and wakes <see cref="StepAsync"/>.</summary>
    public async Task TickAsync(CancellationToken stopping)
    {
        await Task.Delay(s_announceInterval, stopping).ConfigureAwait(false);
        _wakeups.Writer.TryWrite(true);
    }

    /// <summary>Publishes what has been added, and waits for more.</summary>
    public async Task StepAsync(CancellationToken stopping)
    {
        if (_publishing is null)
            await TimeLimit.WaitAsync(_publishing = PublishAsync(sent.Introduce()), s_stalledAfter, stopping).ConfigureAwait(false);
        else
            await PublishPendingAsync().ConfigureAwait(false);
        await _wakeups.Reader.ReadAsync(stopping).ConfigureAwait(false);
    }

    private async Task PublishPendingAsync()
    {
        foreach (byte[] piece in TakePieces())
        {
            if (_publishing is { IsCompleted: false })
                break;
            _publishing = PublishAsync(piece);
            await TimeLimit.WaitAsync(_publishing, s_stalledAfter, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private List<byte[]> TakePieces()
    {
        lock (_pending)
        {
            var batch = (MemoryStream)_pending.BaseStream;
            if (batch.Length == 0)
                return sent.Announce() is { } announcement ? [announcement] : [];
            var pieces = sent.Add(new(batch.GetBuffer(), 0, (int)batch.Length));
            batch.SetLength(0);
            batch.Capacity = Math.Min(batch.Capacity, 2 * MaxPendingBytes);
            _drained?.TrySetResult();
            _drained = null;
            return pieces;
        }
    }

    private async Task PublishAsync(byte[] piece)
    {
        try
        {
            await topic.PublishAsync(piece).ConfigureAwait(false);
            if (_isFailing)
                logger.LogInformation("The SignalR backplane {Topic} is sending messages again.", topic.Name);
            _isFailing = false;
        }
        catch (ObjectDisposedException)
        {
            logger.LogDebug("The SignalR backplane {Topic} cannot send messages, because its client has been disposed.", topic.Name);
        }
        catch (Exception failure)
        {
            if (!_isFailing)
                logger.LogWarning(
                    "The SignalR backplane {Topic} cannot send messages to other servers now. {Reason}",
                    topic.Name,
                    failure.Message
                );
            _isFailing = true;
        }
    }
}
