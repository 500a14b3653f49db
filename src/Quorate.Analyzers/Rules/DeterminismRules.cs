namespace Quorate.Analyzers;

/// <summary>Finds clocks, random numbers and other values that differ between the copies of a state machine.</summary>
internal static class DeterminismRules
{
    public static void Check(OperationAnalysisContext context)
    {
        var value = context.Operation;
        if (context.IsGeneratedCode || context.ContainingSymbol.ContainingType is not { } type)
            return;
        if (
            !DiffersBetweenProcesses(value)
            || type.GetMembers().OfType<IMethodSymbol>().Where(MayBeHandler).ToList() is not { Count: > 0 } handlers
        )
            return;
        bool isApplied = handlers.Exists(handler => Runs(handler, context));
        if (!isApplied && !CreatesInitialState(context.ContainingSymbol))
            return;
        var rule = handlers.Exists(IsCertainlyHandler) && IsStored(value) ? Descriptors.DivergingState : Descriptors.NondeterministicValue;
        context.ReportDiagnostic(Diagnostic.Create(rule, value.Syntax.GetLocation(), value.Syntax));
    }

    private static bool MayBeHandler(IMethodSymbol method) =>
        method
            is {
                MethodKind: MethodKind.Ordinary,
                IsImplicitlyDeclared: false,
                IsAsync: false,
                ReturnType.Name: not ("Task" or "ValueTask")
            }
        && method.Parameters.FirstOrDefault()?.Type.AllInterfaces.Any(static type => type.Is("IStateMachineCommand")) == true;

    /// <summary>A method with another name may belong to a class that only collects or sends commands.</summary>
    private static bool IsCertainlyHandler(IMethodSymbol method) =>
        method.Name == "Apply" || method.Parameters.Last().Type.Is("StateMachineContext");

    private static bool Runs(IMethodSymbol handler, OperationAnalysisContext context) =>
        Function.Find(handler, null, context.Operation)?.WithCallees().Exists(callee => callee.Symbol.IsSame(context.ContainingSymbol))
        == true;

    private static bool CreatesInitialState(ISymbol symbol) =>
        symbol
            is { IsStatic: false }
                and (IFieldSymbol or IPropertySymbol or IMethodSymbol { MethodKind: MethodKind.Constructor, Parameters.Length: 0 });

    private static bool DiffersBetweenProcesses(IOperation value)
    {
        var member = value switch
        {
            IInvocationOperation call => call.TargetMethod,
            IObjectCreationOperation { Arguments.Length: 0 } creation => creation.Constructor,
            _ => value.Parent is INameOfOperation ? null : value.Variable(),
        };
        return member is { DeclaringSyntaxReferences.IsEmpty: true }
            && (member.ContainingType?.Name, member.Name)
                is
                    ("DateTime" or "DateTimeOffset", "Now" or "UtcNow" or "Today")
                    or
                    ("TimeProvider", "System")
                    or
                    ("Stopwatch", "GetTimestamp" or "StartNew")
                    or
                    ("Guid", "NewGuid" or "CreateVersion7")
                    or
                    ("Random", "Shared" or ".ctor")
                    or
                    ("RandomNumberGenerator", _)
                    or
                    ("Environment", "TickCount" or "TickCount64" or "MachineName" or "ProcessId")
                    or
                    ("HashCode", "Combine" or "ToHashCode")
                    or
                    ("String", "GetHashCode");
    }

    /// <summary>A value that is only logged or measured does no harm.</summary>
    private static bool IsStored(IOperation value) =>
        value.Root().DescendantsAndSelf().Any(change => ChangesState(change) && change.Influences().Contains(value));

    private static bool ChangesState(IOperation operation) =>
        operation switch
        {
            IFieldInitializerOperation or IPropertyInitializerOperation => true,
            IAssignmentOperation assignment => IsState(assignment.Target),
            IIncrementOrDecrementOperation step => IsState(step.Target),
            IInvocationOperation call => call.ChangesCollection() && IsState(call.Instance),
            _ => false,
        };

    private static bool IsState(IOperation? target) =>
        target switch
        {
            IInstanceReferenceOperation instance => instance.ReferenceKind == InstanceReferenceKind.ContainingTypeInstance,
            IArrayElementReferenceOperation element => IsState(element.ArrayReference),
            IMemberReferenceOperation member => IsState(member.Instance),
            _ => false,
        };
}
