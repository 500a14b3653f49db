namespace Quorate.Analyzers;

/// <summary>A call that reads or writes a primitive's data, directly or through a transaction.</summary>
internal sealed class DataAccess(IInvocationOperation call, IOperation primitive)
{
    public IInvocationOperation Call => call;

    public IOperation Primitive => primitive;

    public bool IsDirect => !call.TargetMethod.ContainingType.Is("QuorateTransaction");

    public bool IsRead => call.TargetMethod.HasPrefix("Get", "Contains", "Count") && !call.TargetMethod.HasPrefix("GetOrAdd");

    /// <summary>Gets whether the call stores a value without a condition.</summary>
    public bool IsStore =>
        call.TargetMethod.HasPrefix("Set", "Add", "Increment", "Decrement", "Update") && !call.TargetMethod.HasPrefix("SetIf");

    /// <summary>Gets whether the code shows that a lock may protect the call.</summary>
    public bool MayBeLocked =>
        primitive.Inputs().Any(static input => input is IInvocationOperation { TargetMethod.Name: "FencedBy" })
        || call.Root().Calls().Any(other => IsLocking(other) && other.Syntax.SpanStart < call.Syntax.SpanStart);

    public IOperation? Key =>
        call.Arguments.FirstOrDefault(static argument => argument.Parameter?.Name is "key" or "keys" or "index" or "item" or "path")?.Value;

    public static DataAccess? Of(IInvocationOperation call)
    {
        if (!call.CallsQuorate())
            return null;
        var type = call.TargetMethod.ContainingType;
        if (type.Is("QuorateTransaction"))
            return call.FirstArgument() is { } first && first.Type.Is("QuorateData") ? new(call, first) : null;
        var instance = call.TargetMethod.IsExtensionMethod ? call.FirstArgument() : call.Instance;
        bool isData =
            (instance?.Type).Is("QuorateData")
            || type.Name is "QuorateCustom" or "QuorateMapCache" or "QuorateMessages" or "QuorateStateMachine";
        return isData && instance is not null && call.TargetMethod.Name.EndsWith("Async", StringComparison.Ordinal)
            ? new(call, instance)
            : null;
    }

    public static IEnumerable<DataAccess> Among(IEnumerable<IOperation> operations) =>
        operations.OfType<IInvocationOperation>().Select(Of).OfType<DataAccess>();

    public bool HasPrimitiveOf(DataAccess other) => Identities.AreSame(primitive, other.Primitive);

    public bool HasEntryOf(DataAccess other) => HasPrimitiveOf(other) && Identities.AreSame(Key, other.Key);

    private static bool IsLocking(IInvocationOperation other) =>
        Acquisition.Of(other) is { IsWorkItem: false } || other.TargetMethod.ContainingType?.Name is "SemaphoreSlim" or "IDistributedLock";
}
