namespace Quorate.Analyzers;

/// <summary>Finds code that waits for a primitive while it holds it.</summary>
internal sealed class NestedLockRules(Acquisition held, string identity)
{
    private readonly HashSet<ISymbol> _visited = new(SymbolEqualityComparer.Default);

    public static void Check(OperationAnalysisContext context, Acquisition held)
    {
        if (held.IsWorkItem || Identities.Local.Of(held.Call.Instance) is not { } identity)
            return;
        foreach (var call in ScopeOf(held).SelectMany(AwaitedCalls))
            if (new NestedLockRules(held, identity).Find(call, Identities.Local) is { } rule)
                context.Report(MayNotBeHeldAt(call, held) ? Descriptors.PossibleDeadlock : rule, call);
    }

    /// <summary>Code may acquire again after it has found that the grant is null or lost.</summary>
    private static bool MayNotBeHeldAt(IInvocationOperation call, Acquisition held) =>
        held.MayReturnNull
        || call.Ancestors().OfType<ICatchClauseOperation>().Any()
        || ScopeOf(held)
            .SelectMany(static scope => scope.Descendants())
            .Any(use =>
                use.Syntax.SpanStart < call.Syntax.SpanStart && use.Variable()?.Name is "IsHeld" or "Lost" or "IsCancellationRequested"
            );

    /// <summary>Gets the code that runs under the grant. It is empty if that code could release the grant early.</summary>
    private static List<IOperation> ScopeOf(Acquisition held)
    {
        if (Function.PassedTo(held.Call) is { } callback)
        {
            var uses = callback.Body.UsesOf(callback.Symbol.Parameters.FirstOrDefault());
            return uses.All(ResultUse.OnlyInspects) ? [callback.Body] : [];
        }
        if (held.HasCallback || held.Call.AwaitedResult() is not { } result)
            return [];
        var grant = new ResultUse(result);
        return grant.UsingScope is { } scope && grant.Uses.TrueForAll(ResultUse.OnlyInspects) ? scope : [];
    }

    private static IEnumerable<IInvocationOperation> AwaitedCalls(IOperation scope) =>
        scope.Own<IInvocationOperation>().Where(static call => call.AwaitedResult() is not null || IsReturnedAsTask(call));

    private static bool IsReturnedAsTask(IInvocationOperation call) =>
        call.Outermost().Parent is IReturnOperation
        && call.SemanticModel?.GetEnclosingSymbol(call.Syntax.SpanStart) is IMethodSymbol { IsAsync: false };

    private DiagnosticDescriptor? Find(IInvocationOperation call, Identities identities)
    {
        var inner = Acquisition.Of(call);
        if (inner is { IsDowngrade: false } && identities.Of(call.Instance) == identity)
        {
            bool mayContinue =
                inner.MayReturnNull
                || (inner.IsShared && held.IsShared)
                || call.Syntax == held.Call.Syntax
                || ExpectedFailure.IsPossibleAt(call);
            return mayContinue ? Descriptors.PossibleDeadlock : Descriptors.Deadlock;
        }
        var callee = inner is not null || call.StartsTransaction() ? Function.PassedTo(call) : Function.CalledBy(call);
        return callee is not null && _visited.Add(callee.Symbol) ? FindIn(callee, identities.Enter(call)) : null;
    }

    /// <summary>A condition in the callee may be what prevents the second acquisition.</summary>
    private DiagnosticDescriptor? FindIn(Function callee, Identities identities)
    {
        foreach (var call in AwaitedCalls(callee.Body))
            if (Find(call, identities) is { } rule)
                return call.IsConditional() ? Descriptors.PossibleDeadlock : rule;
        return null;
    }
}
