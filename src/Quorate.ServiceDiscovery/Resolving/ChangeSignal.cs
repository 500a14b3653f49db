using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Primitives;

namespace Quorate.ServiceDiscovery;

/// <summary>Issues change tokens, and fires them.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and its tokens outlive it.")]
internal sealed class ChangeSignal
{
    private volatile CancellationTokenSource _source = new();

    /// <summary>Gets a token for the next change. Get it before reading the state.</summary>
    public IChangeToken Token => new CancellationChangeToken(_source.Token);

    /// <summary>Fires the tokens. Their callbacks run on other threads, so the caller may hold a lock.</summary>
    public void Notify() => _ = Interlocked.Exchange(ref _source, new()).CancelAsync();
}
