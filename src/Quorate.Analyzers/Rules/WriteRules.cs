namespace Quorate.Analyzers;

/// <summary>Finds direct writes that can be lost, or that can overwrite a concurrent one.</summary>
internal static class WriteRules
{
    public static void Check(OperationAnalysisContext context, DataAccess write)
    {
        var call = write.Call;
        if (
            call.TargetMethod.HasPrefix("Try", "CompareAndSet", "RemoveTimeToLive")
            && call.AwaitedResult()?.Parent is IExpressionStatementOperation
        )
            context.Report(Descriptors.IgnoredCondition, call);
        else if (OverwritesChange(write) && !write.MayBeLocked)
            context.Report(Descriptors.LostUpdate, call);
        else if (call.TargetMethod.Name == "RemoveAsync" && DataAccess.Among(call.Influences()).Any(add => Leases(add, write)))
            context.Report(Descriptors.EntryAsLock, call);
    }

    private static bool Leases(DataAccess add, DataAccess removal) =>
        add.Call.TargetMethod is { Name: "TryAddAsync", OriginalDefinition.Parameters: var parameters }
        && parameters.Any(static parameter => parameter.Type.Name == nameof(TimeSpan))
        && add.HasEntryOf(removal);

    /// <summary>A removal or a change of the time to live is harmless after a check that the key exists.</summary>
    private static bool OverwritesChange(DataAccess write) =>
        write.Call.TargetMethod.Name is "RemoveAsync" or "RemoveTimeToLiveAsync" or "ExpireAfterAsync"
            ? write.Primitive.Type.Is("QuorateMap") && ReadsBefore(write).Any(static read => read.Call.TargetMethod.HasPrefix("Get"))
            : write.IsStore && write.Call.TargetMethod.HasPrefix("Set") && ReadsBefore(write).Any();

    private static IEnumerable<DataAccess> ReadsBefore(DataAccess write) =>
        DataAccess.Among(write.Call.Influences()).Where(read => read is { IsDirect: true, IsRead: true } && read.HasEntryOf(write));
}
