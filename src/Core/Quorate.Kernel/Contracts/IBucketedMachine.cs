namespace Quorate.Kernel;

/// <summary>
/// A state machine that assigns rows to buckets by name, and encodes each bucket identically on every replica regardless of history. A
/// quorum can therefore certify the state, and a replica can fetch it in parts from several members at once (pbft.md §17 H5).
/// </summary>
internal interface IBucketedMachine : IStateMachine
{
    int Buckets { get; }

    /// <summary>Gets the approximate total size of the buckets. It is equal on every replica.</summary>
    long BucketBytes { get; }

    /// <summary>Registers a watcher, and immediately notifies it of every bucket that is not empty.</summary>
    void Watch(IBucketWatcher watcher);

    /// <summary>Appends a bucket's rows, sorted; nothing for an empty one.</summary>
    void WriteBucket(int bucket, ByteWriter into);

    /// <summary>Restores one bucket, in any order. It replaces <see cref="IStateMachine.RestoreSlice"/>.</summary>
    void RestoreBucket(ReadOnlySpan<byte> rows);
}

/// <summary>Is notified just before a bucket changes, while its old content can still be written.</summary>
internal interface IBucketWatcher
{
    void Changing(int bucket);
}
