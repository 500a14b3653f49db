namespace Quorate.Analyzers;

/// <summary>A call that acquires a lock, a permit, a leadership or a work item.</summary>
internal sealed class Acquisition(IInvocationOperation call)
{
    public IInvocationOperation Call => call;

    /// <summary>Gets whether the grant goes to a callback instead of the caller.</summary>
    public bool HasCallback => call.TargetMethod.Name == "RunAsync";

    public bool IsWorkItem => call.TargetMethod.ContainingType.Name == "QuorateWorkQueue";

    public bool IsDowngrade => call.TargetMethod.Name == "DowngradeAsync";

    public bool IsShared =>
        IsDowngrade
        || call.TargetMethod.ContainingType.Name == "QuorateSemaphore"
        || call.TargetMethod.HasPrefix("AcquireRead", "TryAcquireRead");

    public bool MayReturnNull =>
        call.TargetMethod.HasPrefix("Try")
        && call.FirstArgument()?.Inputs().Any(static input => input.Variable()?.Name is "InfiniteTimeSpan" or "Infinite" or "MaxValue")
            != true;

    public static Acquisition? Of(IInvocationOperation call) =>
        call.CallsQuorate()
        && call.TargetMethod.ContainingType.Name
            is "QuorateLock"
                or "QuorateReaderWriterLock"
                or "QuorateSemaphore"
                or "QuorateElection"
                or "QuorateWorkQueue"
        && call.TargetMethod.HasPrefix("Acquire", "TryAcquire", "Campaign", "Downgrade", "Take", "Run")
            ? new(call)
            : null;
}
