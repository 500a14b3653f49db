using System.Text;
using Quorate.Http;
using Quorate.Shell;

namespace Quorate.Hosting;

/// <summary>The level of <see cref="MemberStatus"/> as a gauge, so that one alert can cover everything that the status reports.</summary>
internal static class LevelMetric
{
    public const string Name = "quorate.status.level";
    public const string Description = "0 ok, 1 warning, 2 error: `quorate status` shows the reason";

    /// <summary>Gets the value. A main loop that has stalled publishes nothing and serves no client, so it counts as an error.</summary>
    public static int Of(IServed member) =>
        (member.IsLive ? LevelOf(MemberRunner.Of(member)) : null) switch
        {
            ClusterSummary.Ok => 0,
            ClusterSummary.Warning => 1,
            _ => 2,
        };

    public static void AddTo(StringBuilder text, IServed member) =>
        PrometheusText.Add(text, Name.Replace('.', '_'), Description, false, Of(member), MemberRunner.Of(member).Options.Id);

    private static string? LevelOf(MemberRunner runner) =>
        runner.Candidacy is { } candidacy ? CandidateStatus.Of(runner, candidacy).Level : runner.Metrics?.Level;
}
