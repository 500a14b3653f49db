using System.Diagnostics.CodeAnalysis;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Implements a barrier over a wait queue.</summary>
[Experimental("QUORATE001")]
internal sealed class ConnectedBarrier(PartitionClient client, string name, int participants) : QuorateBarrier
{
    public override string Name => name;

    public override async Task<long> SignalAndWaitAsync(CancellationToken cancellationToken = default)
    {
        var waiter = new BarrierWaiter(client, name, participants)
        {
            CreateGrant = static arrived => new SharedGrant(arrived), IsUnrepeatable = true,
                WaitsIndefinitely = cancellationToken.CanBeCanceled,
        };
        var gone = await waiter.EnterAsync("barrier.signal_and_wait", cancellationToken).ConfigureAwait(false);
        _ = gone!.DisposeAsync().AsTask(); // removes the arrival; this never throws, and the caller need not wait for it
        return waiter.Token;
    }
}

/// <summary>An arrival at a barrier. It is granted when the barrier opens.</summary>
internal sealed class BarrierWaiter(PartitionClient client, string name, int participants)
    : GrantWaiter(client, PrimitiveKind.Barrier, name)
{
    protected internal override void WriteJoin(ByteWriter into, string client) => into.Int32(participants);

    protected override Exception LostWhileWaiting(string reason) => new QuorateLostException(
        $"{SessionLost(reason)} while this client waited at the barrier \"{NameText}\": " +
        "the other participants may have been released, or may still be waiting.");
}
