namespace Quorate;

/// <summary>Specifies why an administrative change, such as the removal of a member, has not completed.</summary>
public enum ChangeFailure
{
    /// <summary>The change was refused and had no effect. Resolve the cause that the message names before you repeat it.</summary>
    Refused = 0,

    /// <summary>Another change is in progress, or a member is still catching up. The change had no effect, so repeat it.</summary>
    Busy = 1,

    /// <summary>The cluster is moving data away from the member that is being removed. Repeat the removal until it succeeds.</summary>
    Draining = 2,

    /// <summary>The change did not reach a leader and had no effect. Repeat it later, or at another member.</summary>
    NotLeader = 3,

    /// <summary>The change may still take effect. Check the status before you repeat it.</summary>
    Unknown = 4,
}
