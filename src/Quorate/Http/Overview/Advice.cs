using System.ComponentModel.DataAnnotations;

namespace Quorate.Http.Overview;

/// <summary>A problem and how to solve it. The safest step comes first, and a step that can lose data says so.</summary>
/// <param name="Kind">A stable name for the problem.</param>
/// <param name="Level">warning or error.</param>
/// <param name="Manual">The page of the documentation that has the whole procedure.</param>
internal sealed record Advice(
    string Kind,
    [property: AllowedValues(ClusterSummary.Ok, ClusterSummary.Warning, ClusterSummary.Error)] string Level,
    string Title,
    string Manual,
    IReadOnlyList<AdviceStep> Steps
);

/// <param name="Command">A shell command, with placeholders in capitals. It never contains text that another member has sent.</param>
/// <param name="IsLastResort">Whether the step applies only after a permanent loss. The console collapses such a step.</param>
internal sealed record AdviceStep(string Text, string? Command = null, bool IsLastResort = false);
