namespace Quorate.Kernel;

/// <summary>
/// A state machine that counts its work, and can divide what grows with the stored data into slices, so that heartbeats are not delayed
/// (turns.md §4). Between the slices of one entry, nothing else is prepared, applied or read.
/// </summary>
internal interface ISlicedMachine
{
    /// <summary>Sets the meter on which the machine counts its work.</summary>
    TurnMeter Meter { set; }

    /// <summary>Prepares the end of a session, unless that takes more than the specified work.</summary>
    /// <returns><see langword="false"/> if nothing was prepared. Nothing else may be prepared then until the end is applied.</returns>
    bool TryPrepareSessionEnd(long sequence, long session, long maxWork);

    /// <summary>Applies the end of a session for about <paramref name="max"/> items. Returns true after the last slice.</summary>
    bool ApplySessionEnd(in ApplyContext context, long session, IApplySink sink, int max);

    /// <summary>Applies a transaction like <see cref="IStateMachine.Apply"/>, but stops after the change that exceeds the work.</summary>
    /// <param name="position">0 for the first slice, and otherwise the result of the previous call.</param>
    /// <returns>The position at which to continue, or 0 after the last slice.</returns>
    int ApplySome(in ApplyContext context, ReadOnlySpan<byte> transaction, int position, long maxWork, IApplySink sink, ByteWriter result);

    /// <summary>Begins a snapshot like <see cref="IStateMachine.BeginSnapshot"/>, but writes only about the specified bytes.</summary>
    /// <returns>The bytes that the first slice lacks. The next calls of <see cref="IStateMachine.WriteSnapshotSlice"/> write just those.</returns>
    int BeginSnapshot(ByteWriter firstSlice, int bytes);

    /// <summary>Restores a slice like <see cref="IStateMachine.RestoreSlice"/>, but may stop after about the specified bytes.</summary>
    /// <returns>The bytes that were restored, or -1 if the slice is malformed. The next call must pass the rest.</returns>
    int RestoreSome(ReadOnlySpan<byte> slice, int bytes);

    /// <summary>Runs a slice of the work of <see cref="IStateMachine.EndRestore"/> in advance. Returns false if none was left.</summary>
    bool ContinueRestore() => false;
}
