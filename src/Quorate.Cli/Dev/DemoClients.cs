using Quorate.Cli.Export;

namespace Quorate.Cli.Dev;

/// <summary>Owns the demo's connections, and keeps its activities running through failures.</summary>
internal sealed class DemoClients(string servers, CancellationToken stopping) : IAsyncDisposable
{
    private readonly List<IAsyncDisposable> _connections = [];
    private readonly List<Task> _activities = [];

    /// <summary>Waits for a random time that averages <paramref name="seconds"/>, so that activities do not run in lockstep.</summary>
    public static Task PauseAsync(double seconds, CancellationToken cancelled) =>
        Task.Delay(TimeSpan.FromSeconds(seconds * (0.5 + Random.Shared.NextDouble())), cancelled);

    public QuorateClient Connect(string name)
    {
        var options = new QuorateClientOptions { ConnectionString = servers, ClientName = name };
        options.Json.TypeInfoResolver = DemoJson.Default;
        return Own(QuorateClient.Create(options));
    }

    public ZnodeSession ConnectZooKeeper() => Own(new ZnodeSession(new QuorateClientOptions { ConnectionString = servers }, []));

    /// <summary>Repeats a step until the demo stops. Of consecutive failures, only the first is printed.</summary>
    /// <returns>A task that completes when the first attempt has ended, successfully or not.</returns>
    public Task Repeat(string activity, double pauseSeconds, Func<CancellationToken, Task> step)
    {
        var attempted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _activities.Add(
            Task.Run(
                async () =>
                {
                    bool isFailing = false;
                    do
                    {
                        try
                        {
                            await step(stopping);
                            isFailing = false;
                        }
                        catch (Exception failure) // the user is invited to break things, so no failure ends an activity
                        {
                            if (!isFailing && !stopping.IsCancellationRequested)
                                DevLog.Line(-1, $"demo: {activity} will retry: {failure.Message}");
                            isFailing = true;
                        }
                        attempted.TrySetResult();
                        await PauseAsync(isFailing ? 1 : pauseSeconds, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    } while (!stopping.IsCancellationRequested);
                },
                CancellationToken.None
            )
        );
        return attempted.Task;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_activities);
        await Task.WhenAll(_connections.Select(static connection => connection.DisposeAsync().AsTask()));
    }

    private T Own<T>(T connection)
        where T : IAsyncDisposable
    {
        _connections.Add(connection);
        return connection;
    }
}
