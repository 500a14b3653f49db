using Quorate.Wire;

namespace Quorate.Client;

/// <summary>The waiter that downgrades a write lock. It is granted when the lock admits other readers.</summary>
internal sealed class DowngradeWaiter(PartitionClient client, GrantWaiter writer)
    : GrantWaiter(client, PrimitiveKind.ReaderWriterLock, writer.NameText)
{
    /// <summary>Takes over the writer's grant even if the call was canceled, because this waiter must then release it.</summary>
    protected override void Begin(PartitionSession at) => at.Core.Waiters.Share(writer, this);

    protected override bool MayRestart => false;

    protected override Exception LostWhileWaiting(string reason) =>
        new QuorateLostException($"The lock \"{NameText}\" was lost during the downgrade. This client no longer holds it in any mode.");
}
