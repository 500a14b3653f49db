namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// The first byte of a <see cref="Transport.FrameKind.Formation"/> frame. All values are defined here so that they stay unique.
/// </summary>
internal enum BootstrapFrame : byte
{
    /// <summary>An unformed member announces the member list that it was started with.</summary>
    Announce = 1,

    /// <summary>The lowest id offers the list with every member's directory id.</summary>
    Offer = 2,

    /// <summary>The offer is on this member's disk.</summary>
    Accept = 3,

    /// <summary>The list that the cluster was formed with.</summary>
    Formed = 4,

    /// <summary>The receiver was removed from the configuration (<see cref="Membership.RemovalNotifier"/>).</summary>
    Removed = 5,

    /// <summary>Requests a part of the converted ZooKeeper data (<see cref="SeedTransfer"/>).</summary>
    SeedRequest = 6,

    /// <summary>The requested part.</summary>
    SeedChunk = 7,
}
