using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>
/// Your own primitive, registered at embedded members by services.AddQuoratePrimitive(kind, ...). It runs at the leader only: what it
/// writes is replicated, and not its code. So a new build of it can be rolled out one member at a time.
/// </summary>
[Experimental("QUORATE001")]
public abstract class CustomPrimitive<TRequest, TAnswer>
{
    /// <summary>
    /// Reads and writes rows, and answers. Everything that it wrote happens at once; when it throws, nothing does. The cluster waits for
    /// it: it may take a tenth of a second, and calls nobody.
    /// </summary>
    public abstract TAnswer Answer(TRequest request, CustomRows rows);
}

/// <summary>The rows of one of your primitives, in the order of their keys. Values are JSON; byte[] stays as it is.</summary>
[Experimental("QUORATE001")]
public abstract class CustomRows
{
    /// <summary>The same for everything in one request, and never earlier than before.</summary>
    public virtual DateTimeOffset Now => throw new NotSupportedException();

    /// <summary>Null, or a type's default: there is none.</summary>
    public virtual T? Get<T>(string key) => throw new NotSupportedException();

    public virtual void Set<T>(string key, T value) => throw new NotSupportedException();

    public virtual void Remove(string key) => throw new NotSupportedException();

    /// <summary>All whose keys begin so, one after the other: rows may be changed meanwhile.</summary>
    public virtual IEnumerable<KeyValuePair<string, T>> Read<T>(string prefix) => throw new NotSupportedException();
}
