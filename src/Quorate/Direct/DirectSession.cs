using System.Diagnostics;
using Quorate.Runtime.Certified;

namespace Quorate.Direct;

/// <summary>Runs the calls of a direct client one at a time, with timeouts, and so that a write takes effect once (pbft.md §7.6).</summary>
internal sealed class DirectSession(DirectExchange exchange, QuorateDirectClientOptions options) : IAsyncDisposable
{
    /// <summary>How long disposal waits for the session to close. A session that stays open expires.</summary>
    private static readonly TimeSpan s_closeTimeout = TimeSpan.FromSeconds(1);

    private readonly TimeSpan _operationTimeout = options.OperationTimeout;
    private readonly TimeSpan _sessionTimeout = options.SessionTimeout;
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly CancellationTokenSource _disposing = new();
    private long? _confirmedAt; // when the last request that found the session open was sent
    private bool _isWriteUnsettled; // a write was sent, and neither it nor a later request was answered
    private int _isDisposed;

    private bool IsConfirmed => _confirmedAt is { } at && Stopwatch.GetElapsedTime(at) < _sessionTimeout / 3;

    /// <summary>Runs a read or a write, and returns the state machine's result.</summary>
    /// <param name="action">What the operation does, to complete the words "Cannot ...".</param>
    public async Task<ReadOnlyMemory<byte>> RunAsync(string action, byte[] operation, CancellationToken cancellation)
    {
        if (operation.Length > Limits.MaxRequestBytes)
            throw new ArgumentException($"The request has {operation.Length} bytes, but the limit is {Limits.MaxRequestBytes}.");
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _disposing.Token);
        limit.CancelAfter(_operationTimeout);
        bool hasTurn = false;
        bool isWriting = false;
        try
        {
            await _turn.WaitAsync(limit.Token).ConfigureAwait(false);
            hasTurn = true;
            if ((DirectKind)operation[0] != DirectKind.Write)
                return await ReadAsync(operation, limit.Token).ConfigureAwait(false);
            if (_isWriteUnsettled || !IsConfirmed)
                await OpenAsync(0, limit.Token).ConfigureAwait(false);
            isWriting = true;
            return await WriteAsync(action, operation, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            ObjectDisposedException.ThrowIf(_disposing.IsCancellationRequested, typeof(QuorateDirectClient));
            string reason = hasTurn ? "too few members returned the same result" : "earlier calls of this client did not finish";
            reason += $" within {_operationTimeout:g} ({exchange.DescribeConnections()})";
            throw isWriting && exchange.WasSent
                ? OutcomeUnknown(action, reason)
                : new QuorateUnavailableException($"Cannot {action}: {reason}. The call had no effect.");
        }
        catch (QuorateConfigurationException outdated) when (isWriting)
        {
            throw OutcomeUnknown(action, outdated.Message.TrimEnd('.'), outdated);
        }
        finally
        {
            if (hasTurn)
                _turn.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;
        await _disposing.CancelAsync().ConfigureAwait(false);
        await _turn.WaitAsync().ConfigureAwait(false);
        if (IsConfirmed)
        {
            using var limit = new CancellationTokenSource(s_closeTimeout);
            Task closing = exchange.CallAsync(DirectOperation.Of(DirectKind.Close), limit.Token);
            await closing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await exchange.DisposeAsync().ConfigureAwait(false);
    }

    private static QuorateOutcomeUnknownException OutcomeUnknown(string action, string reason, Exception? inner = null) =>
        new($"The request to {action} took effect once or not at all: {reason}. Read the znode before you retry.", inner);

    private async Task<ReadOnlyMemory<byte>> ReadAsync(byte[] operation, CancellationToken limit)
    {
        if (_isWriteUnsettled)
            await OpenAsync(0, limit).ConfigureAwait(false); // an unordered read could precede the write
        while (true)
        {
            var answer = await CallAsync(operation, limit).ConfigureAwait(false);
            if (answer.HasSession)
                return answer.Rest;
            await OpenAsync(answer.Number, limit).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Sends a write under one sequence number. It is not repeated in a new session, because members forget the results of an ended one.
    /// </summary>
    private async Task<ReadOnlyMemory<byte>> WriteAsync(string action, byte[] operation, CancellationToken limit)
    {
        _isWriteUnsettled = true;
        var answer = await CallAsync(operation, limit).ConfigureAwait(false);
        if (!answer.HasSession)
            throw OutcomeUnknown(action, "the client's session ended before the result arrived");
        _isWriteUnsettled = false;
        return answer.Rest;
    }

    /// <summary>Opens a session, or renews the open one. Members then ignore all earlier requests of this client.</summary>
    private async Task OpenAsync(long near, CancellationToken limit)
    {
        int timeout = (int)_sessionTimeout.TotalMilliseconds;
        while (await CallAsync(DirectOperation.Open(timeout, near), limit).ConfigureAwait(false) is { HasSession: false } refusal)
            near = refusal.Number;
        _isWriteUnsettled = false;
    }

    private async Task<DirectAnswer> CallAsync(byte[] operation, CancellationToken limit)
    {
        long sentAt = Stopwatch.GetTimestamp();
        var answer = await exchange.CallAsync(operation, limit).ConfigureAwait(false);
        if (!exchange.WasFastRead)
            _confirmedAt = answer.HasSession ? sentAt : null;
        return answer;
    }
}
