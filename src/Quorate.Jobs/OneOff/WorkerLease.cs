using System.Diagnostics.CodeAnalysis;

namespace Quorate.Jobs;

/// <summary>Holds a lock that shows that this instance's session is alive. Each running mark names it, so a crash invalidates the mark.</summary>
/// <remarks>The instance's registration cannot show that, because it ends before the running jobs do, and returns in a new session.</remarks>
[SuppressMessage("Design", "CA2213", Justification = "The semaphore has no wait handle.")]
internal sealed class WorkerLease(JobStore store) : IAsyncDisposable
{
    private const int IdBytes = 16;

    private readonly SemaphoreSlim _acquiring = new(1);
    private byte[] _id = [];
    private Grant? _grant;

    /// <summary>Determines whether a mark's session is alive. No lock is acquired twice, so false is final.</summary>
    public static async Task<bool> IsAliveAsync(JobStore store, byte[]? mark, CancellationToken cancellationToken) =>
        mark is { Length: >= IdBytes } && await LockOf(store, mark).GetHolderAsync(cancellationToken).ConfigureAwait(false) is not null;

    public static byte[] MarkOf(byte[] lease) => [.. lease, .. Guid.NewGuid().ToByteArray()];

    /// <summary>Creates the unique mark of an attempt.</summary>
    public async Task<byte[]> CreateMarkAsync(CancellationToken cancellationToken)
    {
        await _acquiring.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_grant is not { Lost.IsCancellationRequested: false })
            {
                await DisposeAsync().ConfigureAwait(false);
                (_id, _grant) = (Guid.NewGuid().ToByteArray(), null);
                _grant = await LockOf(store, _id).AcquireAsync(cancellationToken).ConfigureAwait(false);
            }
            return MarkOf(_id);
        }
        finally
        {
            _acquiring.Release();
        }
    }

    public ValueTask DisposeAsync() => _grant?.DisposeAsync() ?? default;

    private static QuorateLock LockOf(JobStore store, byte[] mark) =>
        store.Client.GetLock($"{store.Prefix}worker:{new Guid(mark.AsSpan(0, IdBytes)):N}");
}
