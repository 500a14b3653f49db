namespace Quorate.Hosting;

/// <summary>
/// Passes results from the event loop to the thread pool. Without a free descriptor, the pool queues the work and then throws, because it
/// cannot start a worker. That must not stop the member (hosts.md §3).
/// </summary>
internal static class PoolHandoff
{
    public static void Complete(this TaskCompletionSource source) => Run(source, static source => source.TrySetResult());

    public static void Complete<T>(this TaskCompletionSource<T> source, T result) =>
        Run((source, result), static state => state.source.TrySetResult(state.result));

    public static void Fail<T>(this TaskCompletionSource<T> source, Exception failure) =>
        Run((source, failure), static state => state.source.TrySetException(state.failure));

    public static void Run<TState>(TState state, Action<TState> queue)
    {
        try
        {
            queue(state);
        }
        catch (OutOfMemoryException failure)
        {
            Client.RuntimeWorkarounds.OnPoolFailure(failure);
        }
    }
}
