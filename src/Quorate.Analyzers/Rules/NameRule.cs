namespace Quorate.Analyzers;

/// <summary>Finds a name or a key that differs between processes. A test cannot find it, because all of its clients share one process.</summary>
internal static class NameRule
{
    public static void Check(OperationAnalysisContext context, IInvocationOperation call)
    {
        bool getsPrimitive = call.TargetMethod.ContainingType.Is("QuorateGroup") && call.TargetMethod.HasPrefix("Get");
        var name = getsPrimitive ? call.FirstArgument() : DataAccess.Of(call)?.Key;
        if (name?.Inputs().Any(IsRandomizedHash) == true)
            context.Report(Descriptors.RandomizedName, call);
    }

    private static bool IsRandomizedHash(IOperation value) =>
        value is IInvocationOperation call
        && (call.TargetMethod.ContainingType?.Name, call.TargetMethod.Name)
            is
                ("String" or "StringComparer" or "ValueTuple", "GetHashCode")
                or
                ("HashCode", "Combine" or "ToHashCode");
}
