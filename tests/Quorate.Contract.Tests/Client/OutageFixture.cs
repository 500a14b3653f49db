namespace Quorate.Contract.Tests.Client;

/// <summary>
/// Runs all scenarios of <see cref="OutageTests"/> during one outage, because an outage lasts several session timeouts. The only member is
/// paused when every scenario has called <see cref="OutageScenario.BeginAsync"/>, and continues when every scenario has called
/// <see cref="OutageScenario.EndAsync"/>. A scenario that has ended or failed counts as having called both.
/// </summary>
public sealed class OutageFixture : IAsyncLifetime
{
    private readonly SingleMember _member = new();
    private readonly Dictionary<(string Scenario, string Group), Task> _results = [];

    internal Task ResultOf(string scenario, string group) => _results[(scenario, group)];

    public async Task InitializeAsync()
    {
        await _member.InitializeAsync();
        var (paused, continued) = (OutageScenario.NewSignal(), OutageScenario.NewSignal());
        var scenarios = new List<OutageScenario>();
        foreach (var script in OutageTests.Scripts)
        foreach (string group in new[] { "default", SharedCluster.Group })
        {
            scenarios.Add(new OutageScenario(_member.Cluster, group, paused.Task, continued.Task));
            _results[(script.Method.Name, group)] = scenarios[^1].RunAsync(script);
        }
        await Task.WhenAll(scenarios.Select(scenario => scenario.IsPrepared));
        _member.Cluster[0].Pause();
        await Wait.UntilAsync(() => IsStopped(_member.Cluster[0].Process.Pid));
        paused.SetResult();
        await Task.WhenAll(scenarios.Select(scenario => scenario.HasSeenOutage));
        _member.Cluster[0].Resume();
        continued.SetResult();
    }

    public Task DisposeAsync() => _member.DisposeAsync();

    /// <summary>Gets whether the signal has stopped the process, which happens a moment after it was sent.</summary>
    private static bool IsStopped(int pid) => File.ReadAllText($"/proc/{pid}/stat").Contains(") T ");
}

/// <summary>One scenario's clients, and its view of the <see cref="OutageFixture"/>.</summary>
internal sealed class OutageScenario(ProcessCluster cluster, string group, Task paused, Task continued)
{
    private readonly TaskCompletionSource _prepared = NewSignal(),
        _seen = NewSignal();

    public string Name { get; } = Guid.NewGuid().ToString("n");
    public ClientLog Log { get; } = new();

    /// <summary>Gets the client whose session does not survive the outage.</summary>
    public QuorateClient Root { get; private set; } = null!;

    /// <summary>Gets the scenario's group of <see cref="Root"/>.</summary>
    public QuorateGroup Client => Root.GetGroup(group);

    /// <summary>Gets the scenario's group of a client whose session survives the outage.</summary>
    public QuorateGroup Survivor { get; private set; } = null!;

    public CancellationToken Stop { get; private set; }
    public Task IsPrepared => _prepared.Task;
    public Task HasSeenOutage => _seen.Task;

    public static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Returns when the member is paused.</summary>
    public Task BeginAsync()
    {
        _prepared.TrySetResult();
        return paused;
    }

    /// <summary>Returns when every session of <see cref="Root"/> is lost. In a group it has one with the root partition too.</summary>
    public Task WaitForLossAsync() => Wait.UntilAsync(() => Log.Count(2002, "session is lost") >= (group == "default" ? 1 : 2));

    /// <summary>Returns when the session is lost and the member runs again.</summary>
    public async Task EndAsync()
    {
        await WaitForLossAsync();
        _seen.TrySetResult();
        await continued;
    }

    /// <summary>Returns when the members have applied the commands that <see cref="Client"/> has begun.</summary>
    public Task FlushAsync() => Client.GetVariable<int>($"{Name}:flush").SetAsync(0, Stop);

    public async Task RunAsync(Func<OutageScenario, Task> script)
    {
        using var timeout = new CancellationTokenSource(3 * Wait.Timeout);
        await using var root = cluster.Connect(options => (options.SessionTimeout, options.LoggerFactory) = (TimeSpan.FromSeconds(6), Log));
        await using var survivor = cluster.Connect(options => options.SessionTimeout = TimeSpan.FromMinutes(2));
        (Root, Survivor, Stop) = (root, survivor.GetGroup(group), timeout.Token);
        try
        {
            await FlushAsync().WaitAsync(Stop);
            await script(this).WaitAsync(Stop);
        }
        finally
        {
            _prepared.TrySetResult();
            _seen.TrySetResult();
        }
    }
}
