namespace Quorate.Runtime.Bootstrap;

/// <summary>The first byte of every frame of <see cref="Transport.FrameKind.Formation"/>. All of them are named here, so that no two get
/// the same number.</summary>
internal enum FormationFrame : byte
{
    /// <summary>A member that is not formed yet says with which list it was started.</summary>
    Announce = 1,

    /// <summary>The lowest id proposes the list with everybody's directory.</summary>
    Offer = 2,

    /// <summary>The offer is on this member's disk.</summary>
    Accept = 3,

    /// <summary>The list that the cluster was formed with.</summary>
    Formed = 4,

    /// <summary>The receiver is not in the configuration any more (<see cref="Membership.Farewell"/>).</summary>
    Removed = 5,
}
