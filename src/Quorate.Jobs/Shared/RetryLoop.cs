namespace Quorate.Integrations;

/// <summary>Runs the background loops of an integration. No exception ends a loop or reaches the host.</summary>
internal static class RetryLoop
{
    private const int PauseMillis = 250;
    private const int MaxPauseMillis = 2_000;

    /// <summary>Repeats a step until the token is canceled. The pause after a failure is real time, even with a fake clock.</summary>
    public static async Task RunAsync(Func<CancellationToken, Task> step, Action<Exception> report, CancellationToken stopping)
    {
        for (int pause = 0; !stopping.IsCancellationRequested; )
        {
            try
            {
                await step(stopping).ConfigureAwait(false);
                pause = 0;
            }
            catch (Exception) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                pause = Math.Min(pause + PauseMillis, MaxPauseMillis);
                try
                {
                    report(failure);
                    await Task.Delay(pause, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
                catch (Exception)
                {
                    Thread.Sleep(PauseMillis); // the report and the timer need memory, but this pause does not
                }
            }
        }
    }
}
