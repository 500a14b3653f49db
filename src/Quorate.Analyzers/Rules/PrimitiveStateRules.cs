namespace Quorate.Analyzers;

/// <summary>Finds state that a custom primitive keeps outside its rows.</summary>
internal static class PrimitiveStateRules
{
    public static void CheckMembers(SymbolAnalysisContext context)
    {
        var type = (INamedTypeSymbol)context.Symbol;
        if (!type.BaseType.Is("CustomPrimitive"))
            return;
        foreach (var field in type.GetMembers().OfType<IFieldSymbol>())
        {
            var member = field.AssociatedSymbol ?? field;
            if (!member.IsImplicitlyDeclared && (field is { IsConst: false, IsReadOnly: false } || field.Type.IsMutableCollection()))
                context.ReportDiagnostic(Diagnostic.Create(Descriptors.MutableMember, member.Locations[0], member.Name));
        }
    }

    /// <summary>Reports members that carry a value from one request to the result of another. Metrics, caches and buffers do not.</summary>
    public static void CheckAnswer(OperationAnalysisContext context, Function answer)
    {
        var code = answer.WithCallees().SelectMany(static function => function.Body.Descendants()).ToList();
        var influences = InfluencesOfResults(answer, code);
        bool usesRows = answer.Body.UsesOf(answer.Symbol.Parameters[1]).Any(static use => use.Parent is not IPropertyReferenceOperation);
        var members = code.Where(use => IsMemberOf(answer.Symbol.ContainingType, use))
            .GroupBy(Variables.Variable, SymbolEqualityComparer.Default);
        foreach (var uses in members.Where(uses => uses.Any(use => influences.Contains(use.Syntax)) && !IsScratch(uses, usesRows)))
            if (uses.FirstOrDefault(use => Accumulates(use) || (!usesRows && StoresRequest(use))) is { } change)
                context.ReportDiagnostic(Diagnostic.Create(Descriptors.StateInField, change.Syntax.GetLocation(), uses.Key!.Name));
    }

    /// <summary>Finds the expressions on which the answer or the rows depend, also through the results of helper methods.</summary>
    private static HashSet<SyntaxNode> InfluencesOfResults(Function answer, List<IOperation> code)
    {
        var writes = code.Where(static operation =>
            operation is IInvocationOperation call && call.TargetMethod.ContainingType.Is("CustomRows")
        );
        var pending = new Stack<IOperation>(writes.Concat(answer.Body.Own<IReturnOperation>()));
        var found = new HashSet<SyntaxNode>();
        var followed = new HashSet<ISymbol>(SymbolEqualityComparer.Default);
        while (pending.Count > 0)
            foreach (var input in pending.Pop().Influences())
            {
                found.Add(input.Syntax);
                if (input is IInvocationOperation call && followed.Add(call.TargetMethod))
                    foreach (var result in Function.CalledBy(call)?.Body.Own<IReturnOperation>() ?? [])
                        pending.Push(result);
            }
        return found;
    }

    private static bool IsMemberOf(INamedTypeSymbol type, IOperation use) =>
        use switch
        {
            IMemberReferenceOperation { Instance: IInstanceReferenceOperation instance } => instance.ReferenceKind
                == InstanceReferenceKind.ContainingTypeInstance,
            IMemberReferenceOperation { Instance: null } shared => type.IsSame(shared.Member.ContainingType),
            IParameterReferenceOperation { Parameter.ContainingSymbol: IMethodSymbol owner } => owner.MethodKind == MethodKind.Constructor,
            _ => false,
        };

    /// <summary>Determines whether a member may be reset for each request, or loaded from the rows.</summary>
    private static bool IsScratch(IEnumerable<IOperation> uses, bool usesRows) =>
        uses.Any(use => Resets(use) && (usesRows || !use.IsConditional()));

    private static bool Resets(IOperation use) =>
        use.Parent is IInvocationOperation { TargetMethod.Name: "Clear" } || (use.IsAssigned() && !Accumulates(use));

    private static bool Accumulates(IOperation use) =>
        use.IsAssigned()
        && use.Parent switch
        {
            ICompoundAssignmentOperation or IIncrementOrDecrementOperation => true,
            IArgumentOperation { Parent: IInvocationOperation call } => call.TargetMethod.Name is "Increment" or "Decrement" or "Add",
            ISimpleAssignmentOperation { Value: IBinaryOperation sum } => sum.UsesOf(use.Variable()).Any(),
            _ => false,
        };

    private static bool StoresRequest(IOperation use) =>
        ChangeOf(use)?.Inputs().Any(static input => input is IParameterReferenceOperation { Parameter.ContainingSymbol.Name: not ".ctor" })
        == true;

    private static IOperation? ChangeOf(IOperation use) =>
        use.Parent switch
        {
            ISimpleAssignmentOperation assignment when assignment.Target == use => assignment,
            IPropertyReferenceOperation when use.Type.IsMutableCollection() && use.Parent.IsAssigned() => use.Parent.Parent,
            IInvocationOperation call when call.ChangesCollection() => call,
            _ => null,
        };
}
