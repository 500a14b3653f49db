namespace Quorate.Analyzers;

/// <summary>Finds a callback that cannot notice the loss of its grant.</summary>
internal static class CallbackTokenRule
{
    public static void Check(OperationAnalysisContext context, Acquisition acquisition)
    {
        if (Function.PassedTo(acquisition.Call) is not { Symbol.Parameters: { Length: 2 } parameters, Body: var body })
            return;
        if (body.Descendants().Any(TakesTime) && !body.UsesOf(parameters[1]).Any() && !body.UsesOf(parameters[0]).Any(MayNoticeLoss))
            context.Report(Descriptors.IgnoredToken, acquisition.Call);
    }

    private static bool TakesTime(IOperation operation) =>
        operation
            is IAwaitOperation
                or IWhileLoopOperation
                or IInvocationOperation { Type.Name: "Task", TargetMethod.Name: not "FromResult" };

    private static bool MayNoticeLoss(IOperation grant) => grant.Parent?.Variable()?.Name is not ("Name" or "Value" or "Attempt");
}
