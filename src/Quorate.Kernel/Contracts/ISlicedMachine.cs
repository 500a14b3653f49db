namespace Quorate.Kernel;

/// <summary>
/// A state machine that counts its work, and ends a session in slices, so that a session that owns many rows does not delay heartbeats.
/// Between slices, nothing else is prepared, applied or read.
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

    /// <summary>Runs a slice of the work of <see cref="IStateMachine.EndRestore"/> in advance. Returns false if none was left.</summary>
    bool ContinueRestore() => false;
}
