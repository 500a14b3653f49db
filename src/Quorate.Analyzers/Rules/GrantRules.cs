namespace Quorate.Analyzers;

/// <summary>Checks that an acquisition is awaited, checked for null, and disposed.</summary>
internal static class GrantRules
{
    public static void Check(OperationAnalysisContext context, Acquisition acquisition)
    {
        if (!acquisition.HasCallback && FindMistake(acquisition) is { } rule)
            context.Report(rule, acquisition.Call);
    }

    private static DiagnosticDescriptor? FindMistake(Acquisition acquisition)
    {
        if (acquisition.Call.AwaitedResult() is not { } result)
            return CheckTask(acquisition.Call.Outermost());
        var grant = new ResultUse(result);
        if (!grant.IsLocal)
            return null;
        if (grant.UsingScope is null && grant.Uses.TrueForAll(ResultUse.OnlyInspects))
            return CheckUndisposed(result, grant);
        if (grant.UsingScope is not null && !acquisition.IsWorkItem && grant.Uses.Exists(use => IsReturned(use, result)))
            return Descriptors.ReturnedDisposedGrant; // a work item is still useful for its value
        bool isChecked = HasFallback(result) || result.Parent is IIsPatternOperation;
        return acquisition.MayReturnNull && !isChecked ? CheckAttempt(grant) : null;
    }

    private static DiagnosticDescriptor? CheckTask(IOperation task) =>
        new ResultUse(task) is { IsLocal: true, Uses.Count: 0 } && !ExpectedFailure.IsPossibleAt(task) ? Descriptors.NotAwaited : null;

    /// <summary>A grant that is still used may be meant to last until the process exits.</summary>
    private static DiagnosticDescriptor? CheckUndisposed(IOperation result, ResultUse grant)
    {
        if (grant.Uses.Count == 0)
            return ExpectedFailure.IsPossibleAt(result) ? null : Descriptors.DiscardedGrant;
        bool isOnlyTested = grant.Uses.Count == 1 && ResultUse.IsNullTest(grant.Uses[0]) && !ExpectedFailure.IsPossibleAt(grant.Uses[0]);
        return isOnlyTested ? Descriptors.DiscardedGrant : Descriptors.UndisposedGrant;
    }

    private static DiagnosticDescriptor? CheckAttempt(ResultUse grant)
    {
        if (grant.UsingScope is { Count: 0 } || grant.Uses.Exists(MayCheck))
            return null;
        return grant.Uses.TrueForAll(static use => use.Parent is IUsingOperation)
            ? Descriptors.IgnoredAttempt
            : Descriptors.UncheckedAttempt;
    }

    private static bool IsReturned(IOperation use, IOperation acquired) =>
        use.Parent?.Kind == OperationKind.Return && use.EnclosingFunction() == acquired.EnclosingFunction();

    private static bool HasFallback(IOperation grant) =>
        grant.DescendantsAndSelf().Any(static part => part is ICoalesceOperation && part.Type.Is("Grant"));

    private static bool MayCheck(IOperation use) =>
        HasFallback(use)
        || use.Parent is not (IUsingOperation or IPropertyReferenceOperation or IInvocationOperation or IConversionOperation);
}
