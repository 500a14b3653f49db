using Microsoft.Extensions.Logging;

namespace Quorate.Jobs;

/// <summary>Follows the instances without a scope, from which a scoped instance may take over jobs.</summary>
internal sealed class UnscopedInstances(JobInstance instance, bool? isSameApplication)
{
    private static readonly TimeSpan s_permissionInterval = TimeSpan.FromSeconds(30);

    private volatile RunningInstances? _running;
    private volatile bool _isForbidden;

    public JobStore Store { get; } = new(instance.Store.Client, scope: null);

    /// <summary>Gets whether the application has declared the unscoped jobs to be its own.</summary>
    public bool IsDeclared => isSameApplication == true;

    /// <summary>Gets the instances, or null until they have been read.</summary>
    public RunningInstances? Running => _running;

    /// <summary>Gets whether the user's permissions hide the unscoped jobs.</summary>
    public bool IsForbidden => _isForbidden;

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            await foreach (var entries in Store.Instances.FollowAsync(stopping).ConfigureAwait(false))
                Update(new RunningInstances(entries, _running));
        }
        catch (QuorateNotAllowedException) when (!IsDeclared)
        {
            if (!_isForbidden)
                instance.Logger.LogWarning(
                    "The scope {Scope} cannot continue unscoped jobs, because this user may not read \"jobs:\". If the application has run "
                        + "without a scope, grant the permissions on that prefix. Otherwise, set continuesUnscopedJobs to false.",
                    instance.Store.Scope
                );
            Update(null);
            await Task.Delay(s_permissionInterval, stopping).ConfigureAwait(false);
        }
    }

    private void Update(RunningInstances? running)
    {
        var before = _running;
        (_running, _isForbidden) = (running, running is null);
        instance.Problems.Recovered(this);
        instance.OnChanged(before, running, job =>
            before is null || running?.FormsOf(job.Name).SetEquals(before.FormsOf(job.Name)) != true
        );
    }
}
