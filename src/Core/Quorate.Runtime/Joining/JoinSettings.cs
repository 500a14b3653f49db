namespace Quorate.Runtime.Joining;

/// <summary>The settings of an instance that finds its cluster by itself (joining.md).</summary>
internal sealed record JoinSettings
{
    public required string ClusterName { get; init; }

    /// <summary>Gets the address at which other instances reach this one.</summary>
    public required string Address { get; init; }

    public required string ListenAddress { get; init; }

    public string Protocol { get; init; } = Bootstrap.BootstrapRecord.Raft;

    /// <inheritdoc cref="MemberOptions.LargeRequests"/>
    public bool LargeRequests { get; init; }

    /// <summary>Gets the value of the label <c>zone</c>, or an empty string.</summary>
    public string Zone { get; init; } = "";

    public int Voters { get; init; } = 3;

    /// <summary>Gets the number of staying members beyond which instances are standbys.</summary>
    public int MaxMembers { get; init; } = 7;

    /// <summary>Gets a value indicating whether the disk ends with the process, so that a stop is a departure.</summary>
    public bool IsDisposable { get; init; }

    /// <inheritdoc cref="Bootstrap.BootstrapRecord.FirstEpoch"/>
    public uint FirstEpoch { get; init; }

    public bool MayForm { get; init; } = true;

    /// <summary>Gets a value indicating whether an empty cluster may form against evidence of another (joining.md §3.2).</summary>
    public bool ReplacesLostCluster { get; init; }

    /// <summary>Gets the command line that finds these instances, for messages (joining.md §8).</summary>
    public string RecoveryCommand { get; init; } = "quorate recover --join";

    /// <summary>Gets how long an instance runs before it may form a cluster. It must exceed the staleness of the discovery.</summary>
    public long FormingDelayMicros { get; init; }

    public long ReplaceAfterMicros { get; init; } = 600_000_000;

    public long LeaveTimeoutMicros { get; init; } = 25_000_000;

    /// <summary>Explains that only one of this instance and another has a loopback address, or returns <see langword="null"/>.</summary>
    public string? DescribeLoopbackMix(string other)
    {
        bool isMixed = other.Length > 0 && IsLoopback(other) != IsLoopback(Address);
        Mutants.Swap(Mutant.LoopbackMixAccepted, ref isMixed, false);
        return isMixed
            ? $"the instances advertise {Address} and {other}, but other machines cannot dial a loopback address. "
                + "Set 'advertise' at the instance that has one"
            : null;
    }

    private static bool IsLoopback(string address) =>
        address.StartsWith("127.", StringComparison.Ordinal)
        || address.StartsWith("[::1]:", StringComparison.Ordinal)
        || address.StartsWith("localhost:", StringComparison.OrdinalIgnoreCase);
}
