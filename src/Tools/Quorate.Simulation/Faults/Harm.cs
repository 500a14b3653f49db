namespace Quorate.Simulation.Faults;

/// <summary>
/// The damage done to a machine's disk, which determines the permitted outcomes of its next start. The fault schedule keeps the other
/// members healthy in the meantime.
/// </summary>
public enum Harm
{
    /// <summary>No damage. The member returns with its directory and all durable data, regardless of interruptions.</summary>
    None,

    /// <summary>One of two copies (of a header or an identity slot) is damaged. This must have no visible effect.</summary>
    OneCopy,

    /// <summary>
    /// Entries or a snapshot are damaged. The member keeps its directory, sets a loss mark and is repaired (storage.md §2.4).
    /// </summary>
    Entries,

    /// <summary>Both headers of a batch are damaged. The member takes a new directory id or refuses to start (§2.1).</summary>
    Headers,

    /// <summary>Both identity slots are damaged. The member refuses to start, and an operator replaces the disk (§6.1).</summary>
    Identity,

    /// <summary>The disk was replaced.</summary>
    Disk,
}
