namespace Quorate.Runtime.Sessions;

/// <summary>Keeps clients out of all partitions of a member, which share one instance (storage.md §6.6).</summary>
internal sealed class ServingVeto
{
    /// <summary>Gets or sets what the member waits for before it serves, or <see langword="null"/> if it may serve.</summary>
    public string? WaitingFor { get; set; }

    /// <summary>Gets or sets a member whose log has requests from a start that this directory lacks (storage.md §6.5), or none.</summary>
    public ReplicaId ForgottenStartWitness { get; set; }

    public bool IsActive => WaitingFor is not null || !ForgottenStartWitness.IsNone;
}
