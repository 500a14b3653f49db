using Quorate.Runtime.Health;
using Quorate.Runtime.Membership;

namespace Quorate.Hosting;

/// <summary>The kind of <see cref="MemberStatus.WaitingFor"/>.</summary>
internal enum StatusWait
{
    None,
    CatchUp,
    OldLocks,
    OtherClusterLocks,
    FirstAnswers,
}

/// <summary>
/// Converts the causes that the JSON of a status carries only as text. The <c>quorate status</c> of released versions searches for the same
/// texts, so they must not change.
/// </summary>
internal static class StatusTexts
{
    public static StatusWait WaitOf(MemberStatus s) =>
        s.WaitingFor switch
        {
            "" => StatusWait.None,
            Readiness.OldLocks => StatusWait.OldLocks,
            OtherClusters.Locks => StatusWait.OtherClusterLocks,
            OtherClusters.FirstAnswers => StatusWait.FirstAnswers,
            _ => StatusWait.CatchUp,
        };

    public static string SlowDisk(int member) => $"the disk of member {member} is slow";

    public static bool HasSlowDisk(MemberStatus s) => s.ResourceWarnings.Any(w => w.StartsWith(SlowDisk(s.Id), StringComparison.Ordinal));
}
