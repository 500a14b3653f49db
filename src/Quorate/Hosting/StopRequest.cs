using System.Collections.Concurrent;
using Quorate.Runtime;

namespace Quorate.Hosting;

/// <summary>Takes the requests to stop from any thread, and passes them to the <see cref="MemberLifecycle"/> on the event loop.</summary>
/// <param name="post">Runs an action on the present event loop.</param>
internal sealed class StopRequest(QuorateOptions options, IEventLog eventLog, Action<Action> post)
{
    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lazy<Task<bool>> _isForGood = new(() => IsForGoodAsync(options, eventLog));
    private readonly ConcurrentQueue<LifecycleInput> _inputs = new();
    private readonly Lock _lock = new();
    private volatile StopStage _requested;

    /// <summary>Gets the lifecycle. Only the event loop may use it.</summary>
    public MemberLifecycle Lifecycle { get; } = new();

    /// <summary>Gets a task that completes when the stop begins.</summary>
    public Task Begun => _begun.Task;

    /// <summary>Gets a value indicating whether no application needs the member any more, even if the event loop is blocked.</summary>
    public bool IsReleased => _requested == StopStage.Released;

    public bool IsDraining => _requested == StopStage.Draining;

    /// <summary>Begins the stop, and keeps the member running for the application.</summary>
    public Task DrainAsync()
    {
        Send(LifecycleInput.StopBegan);
        return BeginAsync();
    }

    /// <summary>Begins the stop, and completes when the lifecycle has been told whether the disk returns.</summary>
    public async Task BeginAsync()
    {
        // Kubernetes may take long to answer. Meanwhile, a pod that stops as well must not choose this one as its successor.
        if (options.StatefulSetPod.Length > 0)
            Send(LifecycleInput.StopBegan);
        _begun.TrySetResult();
        if (await _isForGood.Value.ConfigureAwait(false))
            Send(LifecycleInput.DiskWillNotReturn);
    }

    public void Send(LifecycleInput input)
    {
        lock (_lock)
        {
            _inputs.Enqueue(input);
            _requested = MemberLifecycle.Next(_requested, input);
        }
        post(Deliver);
    }

    /// <summary>Passes the waiting inputs on. Call it on the event loop.</summary>
    public void Deliver()
    {
        while (_inputs.TryDequeue(out var input))
            Lifecycle.Accept(input);
    }

    private static async Task<bool> IsForGoodAsync(QuorateOptions options, IEventLog eventLog) =>
        options.Disposable
        || (StatefulSetPod.Parse(options.StatefulSetPod) is { } pod && await pod.IsScaledAwayAsync(eventLog).ConfigureAwait(false));
}
