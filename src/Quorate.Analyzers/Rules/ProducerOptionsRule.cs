namespace Quorate.Analyzers;

/// <summary>Finds retry options on a work queue through which the code only adds items.</summary>
internal static class ProducerOptionsRule
{
    public static void Check(OperationAnalysisContext context, IInvocationOperation creation)
    {
        if (!creation.Arguments.Any(static argument => argument.Value.WithoutConversions() is IObjectCreationOperation))
            return;
        if (Adds(creation) || (new ResultUse(creation).Uses is { Count: > 0 } uses && uses.TrueForAll(Adds)))
            context.Report(Descriptors.ProducerOptions, creation);
    }

    private static bool Adds(IOperation queue) => queue.Parent is IInvocationOperation call && call.TargetMethod.HasPrefix("Add");
}
