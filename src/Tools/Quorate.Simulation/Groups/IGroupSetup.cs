using Quorate.Simulation.Checkers;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Groups;

/// <summary>The groups that a <see cref="ServedWorld"/> creates before its load starts.</summary>
internal interface IGroupSetup
{
    /// <summary>Gets the partition that typed clients use, or 0 for the root.</summary>
    int Partition { get; }

    /// <summary>Gets whether any group uses primary-backup, which may have to wait for its only in-sync replica.</summary>
    bool HasBackups { get; }

    long Operations { get; }

    /// <summary>Gets whether the groups have recovered from the faults.</summary>
    bool IsCalm { get; }

    LossyHistory? LossyHistoryOf(int partition);

    DigestChecker DigestsOf(int partition);

    /// <summary>Creates the groups and runs until they serve.</summary>
    void Form(Func<SimClock> newClock);

    /// <summary>Runs the final checks. The argument restarts all machines if it gets true, and otherwise all processes.</summary>
    void Leave(Action<bool> restartAll);

    string Describe();
}
