namespace Quorate.Kernel;

/// <summary>A state machine that keeps recent changes, from which clients resume at a version (watches.md §5).</summary>
internal interface IChangeKeepingMachine
{
    /// <summary>Tells the machine that a new epoch has begun, so that its log has no version between these two.</summary>
    void OnVersionsSkipped(long after, long before);
}
