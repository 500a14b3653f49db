namespace Quorate.Kernel;

/// <summary>A state machine with id generators, which must continue above the ids of a lost history (partitions.md §4.7).</summary>
internal interface IIdIssuingMachine
{
    /// <summary>Tells the machine in which epoch its partition began. Every replica is told the same value at each start.</summary>
    void SetFirstEpoch(uint epoch);

    /// <summary>Records in the state that it was recovered, and continues in this epoch. The member must not be running.</summary>
    void RecordRecovery(uint epoch);
}
