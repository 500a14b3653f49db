namespace Quorate.Analyzers;

/// <summary>Recognizes Quorate's types by name, because an analyzer cannot reference them.</summary>
internal static class Api
{
    public static bool IsQuorate(this ITypeSymbol type) =>
        type.ContainingNamespace is { Name: "Quorate", ContainingNamespace.IsGlobalNamespace: true };

    /// <summary>Determines whether a type is the named type of Quorate, or derives from it.</summary>
    public static bool Is(this ITypeSymbol? type, string name) =>
        type is not null && ((type.Name == name && type.IsQuorate()) || type.BaseType.Is(name));

    public static bool IsSame(this ISymbol? symbol, ISymbol? other) =>
        symbol is not null && SymbolEqualityComparer.Default.Equals(symbol.OriginalDefinition, other?.OriginalDefinition);

    public static bool TakesTransaction(this IMethodSymbol method) =>
        method.Parameters.Any(static parameter => parameter.Type.Is("QuorateTransaction"));

    public static bool StartsTransaction(this IInvocationOperation call) =>
        call.TargetMethod.Name switch
        {
            "TransactAsync" => call.TargetMethod.ContainingType.Is("QuorateGroup"),
            "EnqueueAsync" or "TryEnqueueAsync" or "ReplaceAsync" or "CancelAsync" or "StopAsync" => call.TargetMethod.ContainingType.Is(
                "QuorateJobs"
            ) && !call.TargetMethod.TakesTransaction(),
            _ => false,
        };

    /// <summary>Determines whether a call goes to Quorate, and not to a mock as in <c>mock.Received().AcquireAsync()</c>.</summary>
    public static bool CallsQuorate(this IInvocationOperation call) =>
        call.TargetMethod.ContainingType is { } type
        && type.IsQuorate()
        && !(
            call.Instance is IInvocationOperation { TargetMethod.OriginalDefinition: { IsExtensionMethod: true } wrapper }
            && wrapper.ReturnType is ITypeParameterSymbol
            && wrapper.ReturnType.IsSame(wrapper.Parameters.FirstOrDefault()?.Type)
        );

    public static IOperation? FirstArgument(this IInvocationOperation call) =>
        call.Arguments.FirstOrDefault(static argument => argument.Parameter?.Ordinal == 0)?.Value;

    public static bool HasPrefix(this ISymbol symbol, params string[] prefixes) =>
        prefixes.Any(prefix => symbol.Name.StartsWith(prefix, StringComparison.Ordinal));
}
