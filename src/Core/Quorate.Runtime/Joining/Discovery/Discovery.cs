namespace Quorate.Runtime.Joining;

/// <summary>How an instance has learned of an address. That decides what its silence means (joining.md §3.1).</summary>
internal enum AddressSource : byte
{
    /// <summary>A card names it, or a name has it in an address family that this instance does not use.</summary>
    Mentioned,

    /// <summary>It belongs to a machine in the settings, which may be switched off.</summary>
    Fixed,

    /// <summary>A name that lists instances has it.</summary>
    Listed,

    /// <summary>It has an IP address of this machine and the port of this instance, so it is no load balancer.</summary>
    Local,
}

/// <summary>What the host of an instance has found in DNS and in the backup directory.</summary>
/// <param name="Failure">Why some addresses may be missing, or an empty string.</param>
/// <param name="Backup">Why the backup directory is evidence of a cluster, or an empty string.</param>
internal sealed record Discovery(IReadOnlyList<(string Address, AddressSource Source)> Addresses, string Failure = "", string Backup = "")
{
    /// <summary>Gets the clusters with a notice in the backup directory (§7.1), or <see langword="null"/> until it has been read.</summary>
    public IReadOnlyList<ClusterSighting>? Notices { get; init; } = [];
}
