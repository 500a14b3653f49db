namespace Quorate;

/// <summary>Represents an instance of a custom primitive, which is an application-defined function that runs on the members.</summary>
/// <remarks>
/// To define the function, derive a class from <c>CustomPrimitive</c> in the Quorate package, and register it at the members.
/// </remarks>
public abstract class QuorateCustom
{
    /// <summary>Gets the name of the instance.</summary>
    public virtual string Name => throw new NotSupportedException();

    /// <summary>Runs the primitive's function on the leader. The request takes effect exactly once.</summary>
    /// <param name="request">The request. The members deserialize it with the web defaults of System.Text.Json.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The function's answer.</returns>
    /// <exception cref="InvalidOperationException">
    /// The function threw, exceeded a limit, or is not registered on the leader. Nothing was changed.
    /// </exception>
    public virtual Task<TAnswer> AskAsync<TRequest, TAnswer>(TRequest request, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}

/// <summary>Represents an instance of a custom primitive that has one type of request and one type of answer.</summary>
/// <typeparam name="TRequest">The request type of the primitive's class.</typeparam>
/// <typeparam name="TAnswer">The answer type of the primitive's class.</typeparam>
/// <param name="untyped">The instance that receives the requests, which may be a fake.</param>
public sealed class QuorateCustom<TRequest, TAnswer>(QuorateCustom untyped)
{
    /// <summary>Gets the name of the instance.</summary>
    public string Name => untyped.Name;

    /// <summary>Runs the primitive's function on the leader. The request takes effect exactly once.</summary>
    /// <inheritdoc cref="QuorateCustom.AskAsync"/>
    public Task<TAnswer> AskAsync(TRequest request, CancellationToken cancellationToken = default) =>
        untyped.AskAsync<TRequest, TAnswer>(request, cancellationToken);
}
