namespace Quorate.Protocols.Broadcast;

/// <summary>A message addressed to one linked member. Several sends may share a message object, so the host can encode it once.</summary>
internal readonly record struct TreeSend(ReplicaId To, TreeMessage Message);

/// <summary>A message to deliver to local subscribers.</summary>
/// <param name="Source">The publisher.</param>
/// <param name="Incarnation">The publisher's incarnation. A new one restarts the numbers, and the last messages of the old one may be
/// lost.</param>
/// <param name="Number">The message's position within the incarnation.</param>
/// <param name="Payload">The published payload.</param>
/// <param name="Missed">The number of messages lost between the previous delivery of this incarnation and this one.</param>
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
