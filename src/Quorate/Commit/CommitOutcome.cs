using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>What came of a transaction. It is the same at every resource, now or as soon as that can be reached.</summary>
/// <param name="Committed">It counts everywhere; else nowhere.</param>
/// <param name="Reason">Why it was aborted; empty when it was not.</param>
[Experimental("QUORATE001")]
public readonly record struct CommitOutcome(bool Committed, string Reason);
