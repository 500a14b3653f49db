namespace Quorate.Protocols.Broadcast;

/// <summary>A message addressed to one linked member. Several sends may share a message object, so the host can encode it once.</summary>
internal readonly record struct TreeSend(ReplicaId To, TreeMessage Message);

/// <summary>
/// A message to deliver to local subscribers. Missed counts the messages lost since the previous delivery of this incarnation. A new
/// incarnation restarts the numbers, and the last messages of the old one may be lost.
/// </summary>
internal readonly record struct TreeDelivery(ReplicaId Source, ulong Incarnation, long Number, ReadOnlyMemory<byte> Payload, long Missed);

/// <summary>The output of one step of a <see cref="TreeCore"/>. The host clears it between steps.</summary>
internal sealed class TreeOutbox
{
    public List<TreeSend> Messages { get; } = [];

    /// <summary>The deliveries, in the order in which subscribers must receive them.</summary>
    public List<TreeDelivery> Deliveries { get; } = [];

    public void Clear()
    {
        Messages.Clear();
        Deliveries.Clear();
    }
}
