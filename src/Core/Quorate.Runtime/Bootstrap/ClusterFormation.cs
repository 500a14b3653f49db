using Quorate.Runtime.Health;
using Quorate.Runtime.Membership;

namespace Quorate.Runtime.Bootstrap;

/// <summary>The parts of a member that form its cluster, and notice the processes that do not belong to it (storage.md §6.2, §6.6).</summary>
/// <param name="EditedLines">The advice about server lines, or <see langword="null"/> in a register group.</param>
internal sealed record ClusterFormation(
    ClusterBootstrap Bootstrap,
    ImportFormation Import,
    OtherClusters OtherClusters,
    PeerLinks Links,
    WaitingJoiners Joiners,
    EditedServerLines? EditedLines
)
{
    public bool IsComplete => Bootstrap.Formed is { } formed && Import.IsInstalled(formed);

    public long NextWake(Instant now) =>
        Math.Min(Math.Min(Bootstrap.NextWake, Import.NextWake(now)), Math.Min(Links.NextWake, OtherClusters.NextWake));
}
