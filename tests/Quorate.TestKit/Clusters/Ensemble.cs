using System.Runtime.CompilerServices;

namespace Quorate.TestKit;

/// <summary>The base of a cluster of Quorate or ZooKeeper processes. Disposing it kills the members and removes their data.</summary>
public abstract class Ensemble(ClusterOptions options) : IDisposable, IAsyncDisposable
{
    /// <summary>Gets the options with which the members start.</summary>
    public ClusterOptions Options { get; } = options;

    /// <summary>Gets the directory that contains the members' directories. A test may put its own files there.</summary>
    public string Directory { get; } = Scratch.NewDirectory("cluster");

    /// <summary>Gets all members in the order of their IDs, including those that are not running.</summary>
    public abstract IReadOnlyList<ServerProcess> Members { get; }

    /// <summary>Gets the client addresses of all members, separated by commas. This is also a connection string.</summary>
    public string Servers => string.Join(',', Members.Select(static member => member.Address));

    /// <summary>Gets a member by its index, which is its ID minus one.</summary>
    public virtual ServerProcess this[int index] => Members[index];

    /// <summary>Starts the members that are not running, and waits until all members serve clients.</summary>
    public void StartAll()
    {
        foreach (var member in Members.Where(static member => !member.IsRunning))
            member.Start();
        foreach (var member in Members)
            member.WaitUntilServing(2 * Wait.Seconds);
    }

    /// <inheritdoc cref="StartAll"/>
    public Task StartAllAsync() => OnOwnThread(StartAll);

    /// <summary>Waits until a member is the leader, and returns it.</summary>
    public virtual ServerProcess Leader(double seconds = Wait.Seconds) => WaitForRole(seconds, "leader", "standalone");

    /// <summary>Waits until a member is a follower, and returns it.</summary>
    public virtual ServerProcess Follower() => WaitForRole(Wait.Seconds, "follower");

    /// <summary>Waits until all running members serve clients, and one of them is the leader.</summary>
    public void WaitUntilAllServe(double seconds = Wait.Seconds)
    {
        foreach (var member in Members.Where(static member => member.IsRunning))
            member.WaitUntilServing(seconds);
        Leader(seconds);
    }

    /// <inheritdoc cref="WaitUntilAllServe"/>
    public Task WaitUntilAllServeAsync(double seconds = Wait.Seconds) => OnOwnThread(() => WaitUntilAllServe(seconds));

    /// <summary>Waits until the condition is true. A timeout shows the output of all members.</summary>
    public void WaitUntil(
        Func<bool> condition,
        [CallerArgumentExpression(nameof(condition))] string what = "",
        double seconds = Wait.Seconds
    ) => Wait.Until(condition, what, seconds, Output);

    /// <inheritdoc cref="WaitUntil"/>
    public Task WaitUntilAsync(
        Func<Task<bool>> condition,
        [CallerArgumentExpression(nameof(condition))] string what = "",
        double seconds = Wait.Seconds
    ) => Wait.UntilAsync(condition, what, seconds, Output);

    /// <inheritdoc cref="WaitUntil"/>
    public Task WaitUntilAsync(
        Func<bool> condition,
        [CallerArgumentExpression(nameof(condition))] string what = "",
        double seconds = Wait.Seconds
    ) => Wait.UntilAsync(condition, what, seconds, Output);

    /// <summary>Returns the end of each member's output, for a failure message.</summary>
    public string Output() => string.Join('\n', Members.Select(static member => $"=== member {member.Id}\n{member.Output()}"));

    public void Dispose()
    {
        Options.Log?.Invoke(Output());
        foreach (var member in Members)
            member.Dispose();
        Scratch.Remove(Directory);
        GC.SuppressFinalize(this);
    }

    public async ValueTask DisposeAsync()
    {
        await OnOwnThread(Dispose);
        GC.SuppressFinalize(this);
    }

    /// <summary>Starts a new cluster, and disposes it if that fails.</summary>
    protected static T Started<T>(T cluster)
        where T : Ensemble
    {
        try
        {
            cluster.StartAll();
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>Runs blocking work without occupying the thread pool, which the clients under test need.</summary>
    private protected static Task<T> OnOwnThread<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static Task OnOwnThread(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private ServerProcess WaitForRole(double seconds, params string[] roles)
    {
        ServerProcess? found = null;
        WaitUntil(
            () => (found = Members.FirstOrDefault(member => member.IsRunning && roles.Contains(member.Role()))) is not null,
            $"a member is {roles[0]}",
            seconds
        );
        return found!;
    }
}
