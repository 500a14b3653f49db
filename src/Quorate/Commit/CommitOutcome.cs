namespace Quorate;

/// <summary>
/// The outcome of a transaction. Every resource applies the same outcome. A resource that is unreachable applies the outcome as soon as it
/// is reachable again.
/// </summary>
/// <param name="Committed">
/// <see langword="true"/> if the transaction committed at every resource, or <see langword="false"/> if it committed at none.
/// </param>
/// <param name="Reason">The reason for the abort, or an empty string if the transaction committed.</param>
public readonly record struct CommitOutcome(bool Committed, string Reason);
