using Quorate.Runtime.Joining;

namespace Quorate.Hosting;

/// <summary>Holds how far the stop of a process has come, for each instance that it runs (joining.md §6). Thread-safe.</summary>
internal sealed class StopRequest(QuorateOptions options, IEventLog eventLog)
{
    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lazy<Task<bool>> _isForGood = new(() => IsForGoodAsync(options, eventLog));
    private volatile bool _hasApplication;
    private volatile bool _isReleased;

    /// <summary>Gets a task that completes when the stop begins.</summary>
    public Task Begun => _begun.Task;

    /// <summary>Gets a value indicating whether no application needs the member any more.</summary>
    public bool IsReleased => _isReleased;

    public bool IsDraining => _hasApplication && !_isReleased;

    /// <summary>Gets a value indicating whether the member is known not to return with its disk.</summary>
    public bool IsForGood => _isForGood is { IsValueCreated: true, Value: { IsCompletedSuccessfully: true, Result: true } };

    /// <summary>Begins the stop. The task completes when <see cref="IsForGood"/> is known.</summary>
    public Task BeginAsync(bool hasApplication)
    {
        if (hasApplication)
            _hasApplication = true;
        _begun.TrySetResult();
        return _isForGood.Value;
    }

    public void Release() => _isReleased = true;

    /// <summary>Passes the state on to an instance, on its event loop.</summary>
    public void ApplyTo(Instance instance)
    {
        if (_hasApplication)
            instance.Stop.Advance(StopStage.Draining);
        if (_isReleased)
            instance.Stop.Advance(StopStage.Released);
        if (IsForGood)
            instance.Managed?.Depart();
    }

    private static async Task<bool> IsForGoodAsync(QuorateOptions options, IEventLog eventLog) =>
        options.Disposable
        || (StatefulSetPod.Parse(options.StatefulSetPod) is { } pod && await pod.IsScaledAwayAsync(eventLog).ConfigureAwait(false));
}
