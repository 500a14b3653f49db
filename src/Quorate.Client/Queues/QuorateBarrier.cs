using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>Where several wait for each other, and go on together.</summary>
[Experimental("QUORATE001")]
public abstract class QuorateBarrier
{
    public virtual string Name => throw new NotSupportedException();

    /// <summary>
    /// Returns when so many wait at once; who gives up is not counted. Answers with the number of the phase: the same for all that go on
    /// together, and greater than any before. Throws <see cref="QuorateLostException"/> when the session is lost meanwhile.
    /// </summary>
    public virtual Task<long> SignalAndWaitAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
