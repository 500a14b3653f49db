using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quorate.Integrations;

namespace Quorate.ServiceDiscovery;

/// <summary>Runs the application's health checks without Quorate's own, which would withdraw all instances at once.</summary>
internal sealed class ApplicationHealth(QuorateServiceRegistrationOptions options, IServiceProvider services)
{
    private readonly ConcurrentDictionary<HealthCheckRegistration, bool> _isQuorateCheck = new();

    /// <summary>Returns null if the application is healthy or degraded.</summary>
    public async Task<string?> FindProblemAsync(CancellationToken stopping)
    {
        using var limit = new TimeLimit(options.HealthCheckTimeout, stopping);
        var token = limit.Token;
        var checking = Task.Run(() => CheckAsync(token), token); // a check may block, and ignore its token
        await TimeLimit.WaitAsync(checking, Timeout.InfiniteTimeSpan, token).ConfigureAwait(false);
        stopping.ThrowIfCancellationRequested();
        return checking.IsCompletedSuccessfully ? checking.Result
            : checking.Exception?.InnerException is { } failure ? $"its health checks cannot run: {failure.Message}"
            : $"its health checks did not finish within {options.HealthCheckTimeout}";
    }

    private async Task<string?> CheckAsync(CancellationToken cancellationToken)
    {
        if (services.GetService<HealthCheckService>() is not { } health)
            return null;
        var scope = services.CreateAsyncScope();
        await using var disposal = scope.ConfigureAwait(false);
        var report = await health.CheckHealthAsync(check => Counts(check, scope.ServiceProvider), cancellationToken).ConfigureAwait(false);
        var failed = report.Entries.Where(static one => one.Value.Status == HealthStatus.Unhealthy).Select(static one => one.Key);
        return report.Status == HealthStatus.Unhealthy ? $"these health checks fail: {string.Join(", ", failed)}" : null;
    }

    private bool Counts(HealthCheckRegistration check, IServiceProvider scope) =>
        options.HealthCheckPredicate?.Invoke(check) != false
        && !_isQuorateCheck.GetOrAdd(check, static (check, scope) => IsQuorate(check.Factory(scope).GetType().Assembly), scope);

    /// <summary>Recognizes a check by its assembly, because the application can choose its name and its tags.</summary>
    private static bool IsQuorate(Assembly assembly) =>
        assembly.GetName().Name?.Split('.')[0] == nameof(Quorate) && CompanyOf(assembly) == CompanyOf(typeof(QuorateClient).Assembly);

    private static string? CompanyOf(Assembly assembly) => assembly.GetCustomAttribute<AssemblyCompanyAttribute>()?.Company;
}
