namespace Quorate.Client;

/// <summary>
/// Something that several callers need once, and that does no harm when it is done twice. Each waits as long as it may: whoever can cancel
/// goes on through an outage, and its cancelling does not end the others' waiting.
/// </summary>
internal sealed class SharedWork(Func<Task> work)
{
    /// <summary>Between two attempts: full disks are answered at once.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private Task _running = Task.CompletedTask;

    /// <summary>Waits for the work, as long as the view's timeout allows.</summary>
    public Task RunAsync(DataRows view, CancellationToken cancellationToken) => Deadline.RunAsync(
        view.Timeout, RunAsync, () => throw view.Client.TimedOut(view.ToString(), view.Timeout!.Value), cancellationToken);

    private async Task<bool> RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await Join().WaitAsync(cancellationToken).ConfigureAwait(false);
                return true;
            }
            catch (QuorateOutcomeUnknownException)
            {
                continue;
            }
            catch (QuorateUnavailableException) when (cancellationToken.CanBeCanceled)
            {
                await Task.Delay(s_pause, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private Task Join()
    {
        lock (_gate) return _running.IsCompleted ? _running = work() : _running;
    }
}
