using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Quorate.Shell;

namespace Quorate.Hosting;

/// <summary>Detects a hosted member that is a cluster of its own by mistake. Each instance would then grant the same lock.</summary>
internal sealed class LoneMemberCheck(QuorateMember member, IConfiguration? configuration = null, IHostEnvironment? environment = null)
    : IHealthCheck
{
    private const string Effect = "This member runs alone, and shares no locks or data with other instances";

    /// <summary>Gets the error if the configuration names a cluster that the member has not read, or null.</summary>
    public string? Error { get; } =
        member.Options is { IsAlone: true, MayRunAlone: false } && FindClusterKey(configuration) is { } key
            ? $"{Effect}, because it has not read \"{key}\" in the application's configuration. Register the member with "
                + "builder.AddQuorate(...), not builder.Services.AddQuorate(...), and after all configuration sources."
            : null;

    private string? Warning =>
        member.Options is { IsAlone: true, MayRunAlone: false, IsOneInstanceAllowed: false } && environment?.IsDevelopment() == false
            ? $"{Effect}, because it has no cluster in the environment {environment.EnvironmentName}. Set Join or Members in the "
                + "section \"Quorate\", which builder.AddQuorate reads. If one instance is intended, call AllowRunningAlone() on its options."
            : null;

    /// <summary>Refuses the problem, if any, in an application that has chosen the strict level.</summary>
    public void ThrowIfRefused(QuorateStrictLevel strict)
    {
        if (strict >= QuorateStrictLevel.V0_5 && (Error ?? Warning) is { } problem)
            throw new QuorateStrictException(problem);
    }

    /// <summary>Reports the problem, if any, in the log and in the member's status.</summary>
    public void Report()
    {
        member.RegistrationProblem = Error ?? Warning;
        if (member.RegistrationProblem is { } problem)
            MemberRunner.Of(member).EventLog.Log(LogEvent.Setting, Error is null ? Severity.Warning : Severity.Error, problem);
    }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(Error is null ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(Error));

    private static string? FindClusterKey(IConfiguration? configuration) =>
        configuration?.GetSection("Quorate").GetChildren().FirstOrDefault(NamesCluster)?.Path;

    private static bool NamesCluster(IConfigurationSection setting)
    {
        int items = setting.AsEnumerable().Sum(static pair => SettingValues.SplitList(pair.Value ?? "").Length);
        return (Settings.Find(setting.Key)?.Name, items) is ("join" or "keys", > 0) or ("members", > 1);
    }
}
