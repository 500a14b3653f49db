using System.Runtime.CompilerServices;

namespace Quorate.Client;

/// <summary>
/// Builds an async method that allocates only its task. The framework's builder stores the method's state in the task, which doubles its
/// size; this one keeps the state in a pooled object. Select it with <see cref="AsyncMethodBuilderAttribute"/>.
/// </summary>
internal struct PooledTaskBuilder<T>
{
    private AsyncTaskMethodBuilder<T> _promise;
    private SuspendedMethod? _suspended;

    public Task<T> Task => _promise.Task;

    public static PooledTaskBuilder<T> Create() => default;

    public void Start<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine => _promise.Start(ref machine);

    public void SetStateMachine(IAsyncStateMachine machine) => _promise.SetStateMachine(machine);

    public void AwaitOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : INotifyCompletion
        where TMachine : IAsyncStateMachine => awaiter.OnCompleted(Suspend(ref machine));

    public void AwaitUnsafeOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : ICriticalNotifyCompletion
        where TMachine : IAsyncStateMachine => awaiter.UnsafeOnCompleted(Suspend(ref machine));

    public void SetResult(T result)
    {
        if (_suspended is null)
            _promise.SetResult(result);
        else
            Release().SetResult(result);
    }

    public void SetException(Exception failure)
    {
        if (_suspended is null)
            _promise.SetException(failure);
        else
            Release().SetException(failure);
    }

    /// <summary>Returns the state to its pool, so that the caller's continuation can reuse it. That overwrites this builder.</summary>
    private readonly AsyncTaskMethodBuilder<T> Release()
    {
        var promise = _promise;
        _suspended!.Recycle();
        return promise;
    }

    private Action Suspend<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine
    {
        if (_suspended is null)
        {
            var suspended = SuspendedMethod<TMachine>.Take();
            _ = _promise.Task; // this builder is part of the machine, so both fields must be set before the machine is copied
            _suspended = suspended;
            suspended.Machine = machine;
        }
        return _suspended.CaptureContext();
    }
}

/// <summary>An async method of a <see cref="PooledTaskBuilder{T}"/> that waits.</summary>
internal abstract class SuspendedMethod
{
    private readonly Action _resume;
    private ExecutionContext? _context;

    protected SuspendedMethod() => _resume = Resume;

    /// <summary>Returns the action that resumes the method in the current execution context.</summary>
    public Action CaptureContext()
    {
        _context = ExecutionContext.Capture();
        return _resume;
    }

    public abstract void Recycle();

    protected abstract void MoveNext();

    private void Resume()
    {
        var context = _context;
        _context = null;
        if (context is null)
            MoveNext();
        else
            ExecutionContext.Run(context, static method => ((SuspendedMethod)method!).MoveNext(), this);
    }
}

/// <inheritdoc cref="SuspendedMethod"/>
internal sealed class SuspendedMethod<TMachine> : SuspendedMethod
    where TMachine : IAsyncStateMachine
{
    private static readonly Pool<SuspendedMethod<TMachine>> s_pool = new();
    private TMachine? _machine;

    public ref TMachine? Machine => ref _machine;

    public static SuspendedMethod<TMachine> Take() => s_pool.TryTake() ?? new();

    public override void Recycle()
    {
        _machine = default;
        s_pool.Return(this);
    }

    protected override void MoveNext() => _machine!.MoveNext();
}
