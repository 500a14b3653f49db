namespace Quorate.Kernel;

/// <summary>
/// A state machine that ends a session in slices, so that a session that owns many rows does not delay heartbeats. Between slices, nothing
/// else is prepared, applied or read.
/// </summary>
internal interface ISlicedMachine
{
    /// <summary>Sets the meter on which the machine counts its work.</summary>
    TurnMeter Meter { set; }

    /// <summary>Prepares the end of a session for about <paramref name="max"/> items. Returns true after the last slice.</summary>
    bool PrepareSessionEnd(long sequence, long session, int max);

    /// <summary>Applies the end of a session for about <paramref name="max"/> items. Returns true after the last slice.</summary>
    bool ApplySessionEnd(in ApplyContext context, long session, IApplySink sink, int max);
}
