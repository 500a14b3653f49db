namespace Quorate;

/// <summary>So many holders at once. All permits of a process that died are free after its session.</summary>
public abstract class QuorateSemaphore
{
    public virtual string Name => throw new NotSupportedException();

    /// <summary>Waits as <see cref="QuorateLock.AcquireAsync"/> does.</summary>
    public virtual Task<Grant> AcquireAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Null: others still have all permits.</summary>
    public virtual Task<Grant?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public virtual Task<int> GetAvailableAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
