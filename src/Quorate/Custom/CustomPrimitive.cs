namespace Quorate;

/// <summary>Provides the base class for application-defined primitives.</summary>
/// <typeparam name="TRequest">The request type.</typeparam>
/// <typeparam name="TAnswer">The response type.</typeparam>
/// <remarks>
/// Register the primitive at each embedded member with <c>services.AddQuoratePrimitive(kind, ...)</c>. The primitive's code runs only at
/// the leader, and the other members receive only the resulting writes. You can therefore roll out a new version of the code one member at
/// a time.
/// </remarks>
public abstract class CustomPrimitive<TRequest, TAnswer>
{
    /// <summary>
    /// Handles a request by reading and writing rows. The writes are applied atomically. If the method throws, none of them is applied.
    /// </summary>
    /// <param name="request">The client's request.</param>
    /// <param name="rows">The primitive's rows, which are valid only during this call.</param>
    /// <returns>The response for the client.</returns>
    /// <remarks>The cluster waits while this method runs, so the method must return within 100 ms and must not perform I/O.</remarks>
    public abstract TAnswer Answer(TRequest request, CustomRows rows);
}

/// <summary>Provides access to the rows of a custom primitive. Rows are key-value pairs that are ordered by key.</summary>
/// <remarks>A byte array is stored as is. Other values are stored as JSON.</remarks>
public abstract class CustomRows
{
    /// <summary>Gets the time of the request. It is constant during a request and never decreases between requests.</summary>
    public virtual DateTimeOffset Now => throw new NotSupportedException();

    /// <summary>Gets the value of the row with the specified key.</summary>
    /// <returns>The value, or the default of <typeparamref name="T"/> if the row does not exist.</returns>
    public virtual T? Get<T>(string key) => throw new NotSupportedException();

    /// <summary>Creates or replaces the row with the specified key.</summary>
    public virtual void Set<T>(string key, T value) => throw new NotSupportedException();

    /// <summary>Removes the row with the specified key, if it exists.</summary>
    public virtual void Remove(string key) => throw new NotSupportedException();

    /// <summary>Enumerates the rows whose keys start with the prefix, in key order. Rows may be changed during the enumeration.</summary>
    public virtual IEnumerable<KeyValuePair<string, T>> Read<T>(string prefix) => throw new NotSupportedException();
}
