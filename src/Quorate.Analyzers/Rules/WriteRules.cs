namespace Quorate.Analyzers;

/// <summary>Finds direct writes that can be lost, or that can overwrite a concurrent one.</summary>
internal static class WriteRules
{
    public static void Check(OperationAnalysisContext context, DataAccess write)
    {
        var call = write.Call;
        if (call.TargetMethod.HasPrefix("Try", "CompareAndSet") && call.AwaitedResult()?.Parent is IExpressionStatementOperation)
            context.Report(Descriptors.IgnoredCondition, call);
        else if (write.IsStore && call.TargetMethod.HasPrefix("Set") && DependsOnRead(write) && !write.MayBeLocked)
            context.Report(Descriptors.LostUpdate, call);
        else if (call.TargetMethod.Name == "RemoveAsync" && DataAccess.Among(call.Influences()).Any(add => Leases(add, write)))
            context.Report(Descriptors.EntryAsLock, call);
    }

    private static bool Leases(DataAccess add, DataAccess removal) =>
        add.Call.TargetMethod is { Name: "TryAddAsync", OriginalDefinition.Parameters: var parameters }
        && parameters.Any(static parameter => parameter.Type.Name == nameof(TimeSpan))
        && add.HasEntryOf(removal);

    private static bool DependsOnRead(DataAccess write) =>
        DataAccess.Among(write.Call.Influences()).Any(read => read is { IsDirect: true, IsRead: true } && read.HasEntryOf(write));
}
