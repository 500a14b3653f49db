using Quorate.Recovery;
using Quorate.Runtime.Joining;

namespace Quorate.Cli.Recover;

/// <summary>What <c>quorate recover --join</c> does after its survey.</summary>
/// <param name="Text">The choices, or the consequences that the operator must confirm.</param>
internal abstract record RecoveryPlan(string Text)
{
    /// <summary>Gets the members whose data is set aside without being used.</summary>
    public SurveyedInstance[] Discarded { get; init; } = [];

    /// <summary>Changes nothing, because the operator has made no choice yet.</summary>
    public sealed record Listing(string Text) : RecoveryPlan(Text);

    /// <param name="LocalBackup">A backup on this machine that the target needs, or null.</param>
    public sealed record Creation(string Text, SurveyedInstance Target, RecoveryOrder Order, string? LocalBackup) : RecoveryPlan(Text);

    public sealed record Retirement(string Text, ClusterSighting Retired, ClusterSighting Kept) : RecoveryPlan(Text);

    /// <param name="Removed">The lost voters of the partitions.</param>
    /// <param name="Holders">The members that recover partitions from their own copies.</param>
    public sealed record GroupRepair(string Text, ConfiguredMember[] Removed, (SurveyedInstance Member, RecoveryOrder Order)[] Holders)
        : RecoveryPlan(Text);
}
