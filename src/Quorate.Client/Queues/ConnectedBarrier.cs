using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Implements a barrier over a wait queue.</summary>
internal sealed class ConnectedBarrier(PartitionClient client, string name, int participants) : QuorateBarrier
{
    public override string Name => name;

    public override async Task<long> SignalAndWaitAsync(CancellationToken cancellationToken = default)
    {
        var waiter = new BarrierWaiter(client, name, participants, cancellationToken)
        {
            CreateGrant = static arrived => new SharedGrant(arrived),
            IsUnrepeatable = true,
            WaitsIndefinitely = cancellationToken.CanBeCanceled,
        };
        var gone = await waiter.EnterAsync("barrier.signal_and_wait", cancellationToken).ConfigureAwait(false);
        _ = gone?.DisposeAsync().AsTask(); // removes the arrival; this never throws, and the caller need not wait for it
        return waiter.Token;
    }
}

/// <summary>
/// An arrival at a barrier. It is granted when the barrier opens. That can happen while a cancellation is on its way to the members, so
/// their answer to the Leave decides how a canceled call ends.
/// </summary>
internal sealed class BarrierWaiter(PartitionClient client, string name, int participants, CancellationToken canceled)
    : GrantWaiter(client, PrimitiveKind.Barrier, name)
{
    /// <summary>How long a canceled call waits for the members' answer. It outlasts an ordinary failover.</summary>
    private static readonly TimeSpan s_withdrawalTimeout = TimeSpan.FromSeconds(5);

    private PartitionSession? _session;

    /// <summary>Completes when a canceled arrival has left, with or without an answer.</summary>
    private TaskCompletionSource? _withdrawal;

    protected override void Begin(PartitionSession at)
    {
        Interlocked.Exchange(ref _session, at); // a full fence: either Cancel sees the session, or the next line sees the cancellation
        if (canceled.IsCancellationRequested)
            base.Cancel(canceled);
        else
            base.Begin(at);
    }

    protected override void Cancel(CancellationToken cancellationToken)
    {
        if (Volatile.Read(ref _session) is { } session)
            session.Deliver(WithdrawAt);
        else
            base.Cancel(cancellationToken);
    }

    private void WithdrawAt(PartitionSession at)
    {
        if (State is WaiterState.Joining or WaiterState.Waiting && CurrentCommand is not { Number: 0 })
        {
            _withdrawal = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _ = FailIfUnansweredAsync(_withdrawal.Task);
            at.Core.Waiters.Leave(this);
            return;
        }
        if (State == WaiterState.Joining)
            at.Core.Waiters.Leave(this); // the arrival must not be sent in this turn
        base.Cancel(canceled); // does nothing if the call has ended
    }

    private async Task FailIfUnansweredAsync(Task withdrawal)
    {
        await withdrawal.WaitAsync(s_withdrawalTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        EndWait(
            new QuorateOutcomeUnknownException(
                $"The wait at the barrier \"{NameText}\" was canceled, but no member confirmed that "
                    + "in time. This participant may have been counted, so the others may have been released."
            )
        );
    }

    protected internal override void ReadLeaveAnswer(AnswerCode code, ref ByteReader rest)
    {
        if (_withdrawal is null || code is not (AnswerCode.Done or AnswerCode.NotHeld))
            return;
        Token = rest.AtEnd ? 0 : rest.Int64();
        if (Token == 0)
            base.Cancel(canceled);
        else
            EndWait(null);
    }

    protected internal override void OnLeft()
    {
        base.OnLeft();
        _withdrawal?.TrySetResult();
    }

    protected internal override void WriteJoin(ByteWriter into, string client) => into.Int32(participants);

    protected override Exception LostWhileWaiting(string reason) =>
        new QuorateLostException(
            $"{SessionLost(reason)} while this client waited at the barrier \"{NameText}\": "
                + "the other participants may have been released, or may still be waiting."
        );
}
