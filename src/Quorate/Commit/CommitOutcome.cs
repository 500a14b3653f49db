using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>The outcome of a transaction. Every resource applies the same outcome, as soon as it can be reached.</summary>
/// <param name="Committed">Whether the transaction committed at all resources. Otherwise it committed at none.</param>
/// <param name="Reason">The reason for the abort, or an empty string if the transaction committed.</param>
[Experimental("QUORATE001")]
public readonly record struct CommitOutcome(bool Committed, string Reason);
