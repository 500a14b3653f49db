namespace Quorate.Jobs;

/// <summary>Makes the worker put an item back without counting an attempt.</summary>
/// <param name="wait">Waits until the worker should try again, or throws the failure to report.</param>
internal sealed class JobDeferredException(Func<CancellationToken, Task> wait) : OperationCanceledException
{
    public Task WaitAsync(CancellationToken stopping) => wait(stopping);
}
