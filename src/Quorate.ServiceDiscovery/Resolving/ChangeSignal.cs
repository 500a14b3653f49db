using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Primitives;

namespace Quorate.ServiceDiscovery;

/// <summary>Issues change tokens for the framework, and fires them.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and its tokens outlive it.")]
internal sealed class ChangeSignal
{
    private volatile CancellationTokenSource _source = new();
    private long _count;

    /// <summary>Gets a token for the next change. Get it before reading the state.</summary>
    public IChangeToken Token => new CancellationChangeToken(_source.Token);

    /// <summary>Gets the number of changes so far, which rises before their tokens fire.</summary>
    public long Count => Volatile.Read(ref _count);

    /// <summary>Fires the tokens on another thread, so the caller may hold a lock.</summary>
    public void Notify()
    {
        Interlocked.Increment(ref _count);
        var changed = Interlocked.Exchange(ref _source, new());
        _ = Task.Run(() => ResolverGate.Fire(changed));
    }
}
