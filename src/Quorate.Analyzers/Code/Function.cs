namespace Quorate.Analyzers;

/// <summary>A lambda, local function or method, with its code.</summary>
internal sealed class Function(IMethodSymbol symbol, IOperation body)
{
    public IMethodSymbol Symbol => symbol;

    public IOperation Body => body;

    /// <summary>Finds the function that a call runs, if it is in the same file and has the same <c>this</c>.</summary>
    public static Function? CalledBy(IInvocationOperation call) => call.IsVirtual ? null : Find(call.TargetMethod, call.Instance, call);

    /// <summary>Finds the function that a call receives as its callback.</summary>
    public static Function? PassedTo(IInvocationOperation call) =>
        Of(call.Arguments.FirstOrDefault(static argument => argument.Parameter?.Type.TypeKind == TypeKind.Delegate)?.Value);

    public static Function? Find(IMethodSymbol method, IOperation? instance, IOperation use)
    {
        var declaration = method.DeclaringSyntaxReferences.FirstOrDefault(place => place.SyntaxTree == use.Syntax.SyntaxTree);
        if (declaration is null || instance is not (null or IInstanceReferenceOperation))
            return null;
        return use.SemanticModel?.GetOperation(declaration.GetSyntax()) is { } code ? new(method.OriginalDefinition, code) : null;
    }

    /// <summary>Lists this function and those that it calls, directly or indirectly.</summary>
    public List<Function> WithCallees()
    {
        List<Function> found = [this];
        for (int i = 0; i < found.Count; i++)
            foreach (var call in found[i].Body.Calls())
                if (!found.Exists(known => known.Symbol.IsSame(call.TargetMethod)) && CalledBy(call) is { } callee)
                    found.Add(callee);
        return found;
    }

    private static Function? Of(IOperation? value) =>
        value?.WithoutConversions() switch
        {
            IDelegateCreationOperation creation => Of(creation.Target),
            IAnonymousFunctionOperation lambda => new(lambda.Symbol, lambda),
            IMethodReferenceOperation { IsVirtual: false } group => Find(group.Method, group.Instance, group),
            ILocalReferenceOperation local when !local.Root().UsesOf(local.Local).Any(Variables.IsAssigned) => Of(local.LastValue()),
            _ => null,
        };
}
