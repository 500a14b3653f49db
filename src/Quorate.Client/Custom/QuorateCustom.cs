using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>One of your own primitives: its function is registered at the members (CustomPrimitive, in the package Quorate).</summary>
[Experimental("QUORATE001")]
public abstract class QuorateCustom
{
    public virtual string Name => throw new NotSupportedException();

    /// <summary>
    /// Takes effect exactly once. Throws <see cref="InvalidOperationException"/> when the function does, or is not registered; then nothing
    /// has changed. Members read requests by the names of web JSON.
    /// </summary>
    public virtual Task<TAnswer> AskAsync<TRequest, TAnswer>(TRequest request, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
