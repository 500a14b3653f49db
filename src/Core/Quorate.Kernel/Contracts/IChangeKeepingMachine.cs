namespace Quorate.Kernel;

/// <summary>A state machine that keeps recent changes, from which clients resume at a version (watches.md §5).</summary>
internal interface IChangeKeepingMachine
{
    /// <summary>Tells the machine that a new epoch has begun, so that its log has no version between these two.</summary>
    void OnVersionsSkipped(long after, long before);

    /// <summary>
    /// Tells the machine that a copy of its log may continue differently after this version, because a member may have started from that
    /// copy (watches.md §6). Every replica calls it at the same log position.
    /// </summary>
    void OnPossibleFork(long after);
}
