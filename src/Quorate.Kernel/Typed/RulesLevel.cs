namespace Quorate.Kernel.Typed;

/// <summary>
/// Identifies the replicated rules that a partition follows (primitives.md §12). A partition's level only rises, and only after every
/// member has announced the new level. The numbers are stored in logs and snapshots.
/// </summary>
internal enum RulesLevel : byte
{
    /// <summary>The rules of the releases up to commit a2f511f.</summary>
    Initial = 0,

    /// <summary>The rules of release 0.2.0.</summary>
    V1 = 1,

    /// <summary>The highest level that this release implements.</summary>
    Latest = V1,
}
