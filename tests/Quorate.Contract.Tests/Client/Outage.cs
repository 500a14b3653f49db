namespace Quorate.Contract.Tests.Client;

/// <summary>
/// Runs all scenes of <see cref="OutageTests"/> during one outage, because an outage lasts several session timeouts. The only member is
/// paused when every scene has called <see cref="OutageScene.BeginAsync"/>, and continues when every scene has called
/// <see cref="OutageScene.EndAsync"/>. A scene that has ended or failed counts as having called both.
/// </summary>
public sealed class Outage : IAsyncLifetime
{
    private readonly SingleMember _member = new();
    private readonly Dictionary<(string Scene, string Group), Task> _results = [];

    internal Task ResultOf(string scene, string group) => _results[(scene, group)];

    public async Task InitializeAsync()
    {
        await _member.InitializeAsync();
        var (paused, continued) = (OutageScene.NewSignal(), OutageScene.NewSignal());
        var scenes = new List<OutageScene>();
        foreach (var script in OutageTests.Scripts)
        foreach (string group in new[] { "default", SharedCluster.Group })
        {
            scenes.Add(new OutageScene(_member.Cluster, group, paused.Task, continued.Task));
            _results[(script.Method.Name, group)] = scenes[^1].RunAsync(script);
        }
        await Task.WhenAll(scenes.Select(scene => scene.IsPrepared));
        _member.Cluster[0].Pause();
        await Wait.UntilAsync(() => IsStopped(_member.Cluster[0].Process.Pid));
        paused.SetResult();
        await Task.WhenAll(scenes.Select(scene => scene.HasSeenOutage));
        _member.Cluster[0].Resume();
        continued.SetResult();
    }

    public Task DisposeAsync() => _member.DisposeAsync();

    /// <summary>Gets whether the signal has stopped the process, which happens a moment after it was sent.</summary>
    private static bool IsStopped(int pid) => File.ReadAllText($"/proc/{pid}/stat").Contains(") T ");
}

/// <summary>One scene's clients, and its view of the <see cref="Outage"/>.</summary>
internal sealed class OutageScene(ProcessCluster cluster, string group, Task paused, Task continued)
{
    private readonly TaskCompletionSource _prepared = NewSignal(),
        _seen = NewSignal();

    public string Name { get; } = Guid.NewGuid().ToString("n");
    public ClientLog Log { get; } = new();

    /// <summary>Gets the client whose session does not survive the outage.</summary>
    public QuorateClient Root { get; private set; } = null!;

    /// <summary>Gets the scene's group of <see cref="Root"/>.</summary>
    public QuorateGroup Client => Root.GetGroup(group);

    /// <summary>Gets the scene's group of a client whose session survives the outage.</summary>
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

    public async Task RunAsync(Func<OutageScene, Task> script)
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
