namespace Quorate.Wire;

/// <summary>A machine that takes part in transactions that span several partitions (transactions.md §3).</summary>
internal interface IPreparingMachine
{
    /// <summary>Gets a value indicating whether any transaction waits here for its decision.</summary>
    bool HasPrepared { get; }

    /// <summary>Adds transactions that wait here for their decision, prepared at this zxid at the latest.</summary>
    void CollectPrepared(long newest, List<TransactionId> into);

    bool IsPrepared(in TransactionId id);
}
