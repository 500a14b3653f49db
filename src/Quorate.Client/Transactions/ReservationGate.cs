using System.Diagnostics.CodeAnalysis;

namespace Quorate.Client;

/// <summary>
/// Lets only one of a client's transactions per row join the members' queue of reservations at a time (transactions.md §6). The others
/// wait here, in order and at no cost to the members. Rows share a fixed number of gates, which also bounds the commands that wait at a
/// member. A gate is held only while waiting for a turn, never while the caller's work runs.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Its cancellation sources have no timer and no wait handle.")]
internal sealed class ReservationGate
{
    /// <summary>A quarter of the commands that a client may have open in a partition.</summary>
    private const int Gates = 256;

    private static readonly TimeSpan s_stall = TimeSpan.FromSeconds(5);

    private readonly Lock _order = new();

    /// <summary>For each gate, a task that completes when all transactions that have joined it so far have left.</summary>
    private readonly Task[] _drained = [.. Enumerable.Repeat(Task.CompletedTask, Gates)];
    private CancellationTokenSource _stalled = new();

    /// <summary>
    /// Reserves once all earlier transactions have left the gates of the rows. Returns without reserving if the transaction ahead gets no
    /// answer: each caller must notice an outage by its own next attempt, and not one after the other.
    /// </summary>
    public async Task PassAsync(IEnumerable<RowName> rows, Func<Task> reserve, CancellationToken cancellationToken)
    {
        var left = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Volatile.Read(ref _stalled).Token);
        try
        {
            await Join(rows, left.Task).WaitAsync(waiting.Token).ConfigureAwait(false);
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
            left.SetResult();
        }
    }

    /// <summary>
    /// Joins all gates at once, and returns the wait for the transactions ahead. If a transaction joined them one after the other, everything
    /// behind it at the first gate would wait again for each whole queue at the later ones.
    /// </summary>
    private Task Join(IEnumerable<RowName> rows, Task left)
    {
        int[] gates = [.. rows.Select(static row => row.GetHashCode() & (Gates - 1)).Distinct()];
        lock (_order)
        {
            var ahead = Task.WhenAll(gates.Select(gate => _drained[gate]));
            var drained = Task.WhenAll(ahead, left);
            foreach (int gate in gates)
                _drained[gate] = drained;
            return ahead;
        }
    }

    private void Dismiss() => Interlocked.Exchange(ref _stalled, new CancellationTokenSource()).Cancel();
}
