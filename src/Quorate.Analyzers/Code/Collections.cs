namespace Quorate.Analyzers;

/// <summary>Recognizes the mutable collections of .NET.</summary>
internal static class Collections
{
    public static bool ChangesCollection(this IInvocationOperation call) =>
        IsMutableCollection(call.Instance?.Type) && call.TargetMethod.HasPrefix("Add", "TryAdd", "Enqueue", "Push", "Remove");

    public static bool IsMutableCollection(this ITypeSymbol? type) =>
        type?.ContainingNamespace?.ToDisplayString() is "System.Collections.Generic" or "System.Collections.Concurrent"
        && !type.HasPrefix("IReadOnly")
        && type.AllInterfaces.Any(static other =>
            other.OriginalDefinition.SpecialType == SpecialType.System_Collections_Generic_IEnumerable_T
        );
}
