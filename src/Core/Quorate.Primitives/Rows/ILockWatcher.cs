namespace Quorate.Primitives;

/// <summary>Receives the changes of row locks and reservations while they are applied.</summary>
internal interface ILockWatcher
{
    /// <summary>Reports that <see cref="RowStore.LockOf"/> is about to change for a key. The watcher must not read rows now.</summary>
    void OnLockChanged(ReadOnlySpan<byte> key);
}
