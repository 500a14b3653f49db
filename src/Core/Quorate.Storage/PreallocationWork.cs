namespace Quorate.Storage;

/// <summary>Work that claims disk space in advance. A failure is retried, unless the device is failing (storage.md §3.1).</summary>
internal abstract class PreallocationWork : DiskWork
{
    /// <summary>Gets the I/O error of a write or sync of space that was already allocated, or null if there was none.</summary>
    public DiskException? DeviceFailure => IsWriting && Failure is { Failure: DiskFailure.Broken } ? Failure : null;

    protected bool IsWriting { get; set; }
}
