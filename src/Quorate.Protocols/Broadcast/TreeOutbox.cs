namespace Quorate.Protocols.Broadcast;

/// <summary>A message addressed to one linked member. Several sends may share a message object, so the host can encode it once.</summary>
internal readonly record struct TreeSend(ReplicaId To, TreeMessage Message);

/// <summary>A message to deliver to local subscribers.</summary>
/// <param name="Source">Who published it.</param>
/// <param name="Incarnation">In which of its lives. In a new one the numbers begin again, and the last ones of the old one may be lost.</param>
/// <param name="Number">Orders the messages of one life.</param>
/// <param name="Payload">As it was published.</param>
/// <param name="Missed">So many messages between the last one of that life and this one will never come.</param>
internal readonly record struct TreeDelivery(ReplicaId Source, ulong Incarnation, long Number, ReadOnlyMemory<byte> Payload, long Missed);

/// <summary>The output of one step of a <see cref="TreeCore"/>. The host clears it between steps.</summary>
internal sealed class TreeOutbox
{
    public List<TreeSend> Messages { get; } = [];

    /// <summary>In the order in which users must see them.</summary>
    public List<TreeDelivery> Deliveries { get; } = [];

    public void Clear()
    {
        Messages.Clear();
        Deliveries.Clear();
    }
}
