using Quorate.Wire;

namespace Quorate.Client;

/// <summary>A reader's place that was a writer's: granted when others may read, too.</summary>
internal sealed class SharedPlace(PartitionClient client, HeldPlace writer) : HeldPlace(client, PrimitiveKind.ReaderWriterLock, writer.Text)
{
    /// <summary>Cancelled or not: what the writer held is this place's now, to be given back.</summary>
    protected override void Begin(ClientThread at) => at.Core.Waiters.Share(writer, this);

    protected override bool MayBeginAgain => false;

    protected override Exception LostWaiting(string reason) =>
        new QuorateLostException($"the lock \"{Text}\" was lost, and nothing of it is held: neither for writing nor for reading");
}
