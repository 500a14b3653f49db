namespace Quorate.Analyzers;

/// <summary>Finds where variables are used and assigned, and which values flow through them.</summary>
internal static class Variables
{
    /// <summary>Gets the local variable, parameter, field or property that an expression names.</summary>
    public static ISymbol? Variable(this IOperation operation) =>
        operation switch
        {
            ILocalReferenceOperation local => local.Local,
            IParameterReferenceOperation parameter => parameter.Parameter,
            IMemberReferenceOperation member => member.Member,
            _ => null,
        };

    public static IEnumerable<IOperation> UsesOf(this IOperation scope, ISymbol? variable) =>
        scope.DescendantsAndSelf().Where(use => use.Variable().IsSame(variable));

    public static bool IsAssigned(this IOperation use) =>
        use.Parent switch
        {
            IAssignmentOperation assignment => assignment.Target == use,
            IIncrementOrDecrementOperation or IArgumentOperation { Parameter.RefKind: RefKind.Ref or RefKind.Out } => true,
            ITupleOperation tuple => tuple.IsAssigned(),
            _ => false,
        };

    /// <summary>Gets the expression from which a local variable was last set, in the order of the source.</summary>
    public static IOperation? LastValue(this ILocalReferenceOperation use) =>
        use.Root().Descendants().Select(operation => ValueFor(use.Local, operation)).LastOrDefault(value => value?.EndsBefore(use) == true);

    /// <summary>Lists the expressions from which a value is computed, also through local variables.</summary>
    public static HashSet<IOperation> Inputs(this IOperation value)
    {
        var found = new HashSet<IOperation>();
        var pending = new Stack<IOperation>([value]);
        while (pending.Count > 0)
            foreach (var input in pending.Pop().DescendantsAndSelf())
                if (found.Add(input) && (input as ILocalReferenceOperation)?.LastValue() is { } source)
                    pending.Push(source);
        return found;
    }

    /// <summary>Lists the expressions that decide whether an operation runs, and with which values.</summary>
    public static IEnumerable<IOperation> Influences(this IOperation operation) =>
        operation.Conditions().Append(operation).SelectMany(Inputs);

    public static IEnumerable<IOperation> Conditions(this IOperation operation) =>
        operation
            .AncestorsInFunction()
            .OfType<IConditionalOperation>()
            .Concat(operation.EarlierExits())
            .Select(static test => test.Condition);

    public static ISymbol? DeclaredVariable(this IPatternOperation pattern) =>
        pattern switch
        {
            INegatedPatternOperation negated => negated.Pattern.DeclaredVariable(),
            IRecursivePatternOperation recursive => recursive.DeclaredSymbol,
            IDeclarationPatternOperation declaration => declaration.DeclaredSymbol,
            _ => null,
        };

    private static IOperation? ValueFor(ILocalSymbol local, IOperation operation) =>
        operation switch
        {
            IVariableDeclaratorOperation declarator when local.IsSame(declarator.Symbol) => declarator.Initializer?.Value,
            ISimpleAssignmentOperation assignment when local.IsSame(assignment.Target.Variable()) => assignment.Value,
            IIsPatternOperation test when local.IsSame(test.Pattern.DeclaredVariable()) => test.Value,
            _ => null,
        };
}
