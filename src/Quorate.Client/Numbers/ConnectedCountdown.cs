using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Implements a countdown as one row that waiters follow.</summary>
internal sealed class ConnectedCountdown(PartitionClient client, DataRows rows, long initialCount) : QuorateCountdown
{
    public override string Name => rows.Name;

    public override QuorateCountdown FencedBy(Fence fence) => new ConnectedCountdown(client, rows.FencedBy(fence), initialCount);

    public override QuorateCountdown WithReads(ReadConsistency consistency) =>
        new ConnectedCountdown(client, rows.WithReads(consistency), initialCount);

    public override QuorateCountdown WithTimeout(TimeSpan timeout) =>
        new ConnectedCountdown(client, rows.WithTimeout(timeout), initialCount);

    public override Task DeleteAsync(CancellationToken cancellationToken = default) =>
        rows.RemoveAsync([], [], "delete", cancellationToken);

    public override Task<long> SignalAsync(CancellationToken cancellationToken = default) =>
        ChangeAsync(CountdownOperation.Signal, initialCount, "signal", cancellationToken);

    public override Task ResetAsync(long count, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        return ChangeAsync(CountdownOperation.Reset, count, "reset", cancellationToken);
    }

    public override async Task WaitAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var measurement = Telemetry.Begin(rows.OperationName("wait"), Name, client);
        try
        {
            using var follow = await rows.InThisCluster().FollowAsync(KeyRange.All, cancellationToken).ConfigureAwait(false);
            var tracker = new CountdownTracker(initialCount);
            while (!tracker.HasEnded(await follow.TakeAsync(cancellationToken).ConfigureAwait(false))) { }
        }
        catch (Exception failed)
        {
            measurement.Failed(failed);
            throw;
        }
    }

    private async Task<long> ChangeAsync(CountdownOperation operation, long count, string verb, CancellationToken cancellationToken)
    {
        var call = rows.Begin();
        call.Arguments.Int64(count);
        await rows.RunAsync(call, (DataOperation)operation, verb, cancellationToken).ConfigureAwait(false);
        return call.EndWithNumber();
    }
}

/// <summary>Tracks a countdown's row for one waiter.</summary>
internal sealed class CountdownTracker(long initialCount)
{
    private CountdownRow _row = new(initialCount, 0);
    private long? _zeroBefore;

    /// <summary>Applies changes. Returns true if the count is zero, or has been zero since the wait began.</summary>
    public bool HasEnded(ByteWriter events)
    {
        for (var r = new ByteReader(events.Written); !r.AtEnd; )
        {
            var one = RowEvent.Read(ref r);
            if (one.Kind == RowEventKind.Present)
                _row = CountdownRow.Read(one.Value);
            else if (one.Kind == RowEventKind.Removed)
                _row = _row with { Left = initialCount };
            else if (_row.Left == 0 || WasZero())
                return true;
        }
        return false;
    }

    private bool WasZero()
    {
        bool wasZero = _row.ZeroAt > (_zeroBefore ??= _row.ZeroAt);
#if MUTANTS
        wasZero &= !Mutants.On(Mutant.CountdownKnownByNumber) || _row.Left != _leftBefore;
        _leftBefore = _row.Left;
#endif
        return wasZero;
    }

#if MUTANTS
    private long _leftBefore;
#endif
}
