using System.Runtime.ExceptionServices;
using Quorate.Primitives;

namespace Quorate.Custom;

/// <summary>The registration of a custom primitive under a kind name.</summary>
internal abstract class CustomKind(string name)
{
    public string Name => name;

    public static CustomKind Of<TRequest, TAnswer>(string kind, CustomPrimitive<TRequest, TAnswer> primitive)
    {
        ArgumentException.ThrowIfNullOrEmpty(kind);
        ArgumentNullException.ThrowIfNull(primitive);
        if (kind.Contains('/', StringComparison.Ordinal))
            throw new ArgumentException("The kind must not contain a slash.", nameof(kind));
        return new CustomKind<TRequest, TAnswer>(kind, primitive);
    }

    /// <summary>Creates the registration of a copy of the primitive, for one member of a test cluster.</summary>
    public abstract CustomKind Copy();

    /// <summary>Creates the function for one member.</summary>
    public abstract CustomFunction Function();

    /// <summary>Creates the functions by kind. Throws <see cref="ArgumentException"/> if a kind is registered twice.</summary>
    public static Dictionary<string, CustomFunction> Functions(IEnumerable<CustomKind> kinds)
    {
        var functions = new Dictionary<string, CustomFunction>(StringComparer.Ordinal);
        foreach (var kind in kinds)
            if (!functions.TryAdd(kind.Name, kind.Function()))
                throw new ArgumentException($"The primitive \"{kind.Name}\" is registered twice.");
        return functions;
    }
}

/// <summary>Adapts a typed custom primitive to the row store: serializes requests and responses, and enforces the time limit.</summary>
internal sealed class CustomKind<TRequest, TAnswer>(string name, CustomPrimitive<TRequest, TAnswer> primitive) : CustomKind(name)
{
    public override CustomKind Copy() => Of(Name, ObjectCopy.Of(primitive));

    public override CustomFunction Function()
    {
        CustomValues.Prepare<TRequest, TAnswer>();
        var thread = new CustomPrimitiveThread($"primitive {Name}");
        return (request, rows) => Invoke(thread, request, rows);
    }

    private byte[] Invoke(CustomPrimitiveThread thread, byte[] request, Rows rows)
    {
        // These texts are replicated. The client rewords them (RefusalTexts).
        if (thread.IsBusy)
            throw new FunctionException($"an earlier request to the primitive \"{Name}\" has not ended yet at the leader");
        var seen = new CustomRowsAdapter(rows);
        byte[] answer = [];
        Exception? failure = null;
        bool inTime = thread.TryRun(() =>
        {
            try
            {
                answer = CustomValues.Write(primitive.Answer(CustomValues.Read<TRequest>(request), seen));
            }
            catch (Exception failed)
            {
                failure = failed; // rethrown on the event loop
            }
        });
        seen.End();
        if (!inTime)
            throw new FunctionException($"the primitive \"{Name}\" takes longer than a tenth of a second: nothing changed");
        if (failure is not null)
            ExceptionDispatchInfo.Throw(failure);
        return answer;
    }
}
