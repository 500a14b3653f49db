using System.Diagnostics.CodeAnalysis;

namespace Quorate.Client;

/// <summary>
/// Lets only one of a client's transactions per row join the members' queue of reservations at a time (transactions.md §6). The others
/// wait here, in order and at no cost to the members. Rows share a fixed number of gates, which also bounds the commands that wait at a
/// member. A gate is held only while waiting for a turn, never while the caller's work runs.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Its sources and semaphores have no timer and no wait handle.")]
internal sealed class ReservationGate
{
    /// <summary>A quarter of the commands that a client may have open in a partition.</summary>
    private const int Gates = 256;

    private static readonly TimeSpan s_stall = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim?[] _gates = new SemaphoreSlim?[Gates];
    private CancellationTokenSource _stalled = new();

    /// <summary>
    /// Reserves while holding the gates of the rows, which are entered in one order. Returns without reserving if the transaction ahead
    /// gets no answer: each caller must notice an outage by its own next attempt, and not one after the other.
    /// </summary>
    public async Task PassAsync(IEnumerable<RowName> rows, Func<Task> reserve, CancellationToken cancellationToken)
    {
        var held = new List<SemaphoreSlim>();
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Volatile.Read(ref _stalled).Token);
        try
        {
            foreach (int index in rows.Select(static row => row.GetHashCode() & (Gates - 1)).Distinct().Order())
            {
                var gate = LazyInitializer.EnsureInitialized(ref _gates[index], static () => new SemaphoreSlim(1));
                await gate.WaitAsync(waiting.Token).ConfigureAwait(false);
                held.Add(gate);
            }
            using var stall = new Timer(static gate => ((ReservationGate)gate!).Dismiss(), this, s_stall, s_stall);
            await reserve().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (waiting.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
        }
        catch (QuorateUnavailableException)
        {
            Dismiss();
            throw;
        }
        finally
        {
            foreach (var gate in held)
                gate.Release();
        }
    }

    private void Dismiss() => Interlocked.Exchange(ref _stalled, new CancellationTokenSource()).Cancel();
}
