using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>A number that falls to zero. Whoever waits for that goes on then, and nobody waits any more until it is reset.</summary>
[Experimental("QUORATE001")]
public abstract class QuorateCountdown : QuorateData<QuorateCountdown>
{
    /// <summary>Answers with how many are left. Zero stays zero. Each signal counts exactly once, whatever the network did.</summary>
    public virtual Task<long> SignalAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Returns when it is zero, or was while this call waited. It asks nobody again and again, and goes on through lost sessions.
    /// </summary>
    public virtual Task WaitAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>So many are left from now on. Who waits goes on waiting; with 0 all go on.</summary>
    public virtual Task ResetAsync(long count, CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
