using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging.Testing;
using Quorate.Shell;

namespace Quorate.TestKit;

/// <summary>
/// Runs real members in the test's process, on loopback ports and in a temporary directory. Disposing it stops them and removes their data.
/// </summary>
/// <example>
/// <code>
/// await using var cluster = await EmbeddedCluster.StartAsync(3);
/// await using var client = cluster.Connect();
/// await cluster[cluster[1].Leader].StopAsync();
/// await client.GetCounter("visits").IncrementAsync();
/// </code>
/// </example>
public sealed class EmbeddedCluster : IAsyncDisposable
{
    /// <summary>The longest election timeout that the default session timeouts allow.</summary>
    public const int ElectionTimeoutMs = 500;

    /// <summary>A member preallocates four segments, so small ones make its start faster.</summary>
    private const int SegmentBytes = 32 * 1024 * 1024;

    private readonly TemporaryDirectory _directory = new();
    private readonly List<QuorateMember> _members = [];

    /// <summary>Gets an action that changes the result of each call of <see cref="Options"/>.</summary>
    public Action<QuorateOptions>? Configure { get; init; }

    /// <summary>Gets an action that runs for each new member before it starts, for example to add a custom primitive.</summary>
    public Action<QuorateMember>? BeforeStart { get; init; }

    /// <summary>Gets the log of all members.</summary>
    public FakeLogCollector Log { get; } = new();

    /// <summary>Gets all members in the order in which they were added, including those that have stopped.</summary>
    public IReadOnlyList<QuorateMember> Members => _members;

    /// <summary>Gets the client addresses of the members that have started and not stopped, separated by commas.</summary>
    public string ConnectionString =>
        string.Join(',', _members.Where(static m => m.ZooKeeper.Length > 0 && !m.Ended.IsCompleted).Select(static m => m.ZooKeeper));

    /// <summary>Gets the member with the specified ID. After a restart, this is the newest one.</summary>
    public QuorateMember this[int id] => _members.Last(member => member.Options.Id == id);

    /// <summary>Creates the members 1 to <paramref name="size"/> without starting them.</summary>
    /// <param name="configure">
    /// Changes each member's options. Several members get a long election timeout first, so that the leader is stable on a busy machine.
    /// Set it back to the default for a protocol that has no election timeout.
    /// </param>
    public static EmbeddedCluster Create(int size = 1, Action<QuorateOptions>? configure = null)
    {
        var cluster = new EmbeddedCluster();
        int[] ids = [.. Enumerable.Range(1, size)];
        string members = size > 1 ? MemberList(ids) : "";
        foreach (int id in ids)
        {
            var options = cluster.Options($"{id}", id, members);
            if (size > 1)
                options.ElectionTimeoutMs = ElectionTimeoutMs;
            configure?.Invoke(options);
            cluster.Add(options);
        }
        return cluster;
    }

    /// <summary>Starts the members 1 to <paramref name="size"/>, and waits until all are ready.</summary>
    /// <inheritdoc cref="Create"/>
    public static async Task<EmbeddedCluster> StartAsync(int size = 1, Action<QuorateOptions>? configure = null)
    {
        var cluster = Create(size, configure);
        try
        {
            await cluster.StartAllAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Reserves a peer port for each ID, and returns a value for <see cref="QuorateOptions.Members"/>.</summary>
    public static string MemberList(params int[] ids) => string.Join(',', ids.Select(static id => $"{id}=127.0.0.1:{Ports.Free()}"));

    /// <summary>
    /// Returns the full path of an entry in the cluster's directory. The members' data is there, and a test may add files.
    /// </summary>
    public string PathOf(string name) => _directory.PathOf(name);

    /// <summary>Creates the options of a member with a free client port.</summary>
    /// <param name="data">The name of its data directory within the cluster's directory.</param>
    /// <param name="members">A result of <see cref="MemberList"/>, or an empty string for a single member.</param>
    public QuorateOptions Options(string data, int id = 1, string members = "")
    {
        var options = new QuorateOptions
        {
            Id = id,
            Members = members,
            Data = PathOf(data),
            ZooKeeper = "127.0.0.1:0",
            SegmentBytes = SegmentBytes,
        };
        Configure?.Invoke(options);
        return options;
    }

    /// <summary>Adds a member without starting it.</summary>
    public QuorateMember Add(QuorateOptions options) => Add(new QuorateMember(options, new FakeLogger(Log)));

    /// <summary>Adds a member that the test has created, so that it is stopped with the cluster.</summary>
    public QuorateMember Add(QuorateMember member)
    {
        _members.Add(member);
        BeforeStart?.Invoke(member);
        return member;
    }

    /// <summary>Adds and starts a member, but does not wait for it. To restart a member, stop it and pass its options again.</summary>
    public QuorateMember Start(QuorateOptions options)
    {
        var member = Add(options);
        member.Start();
        return member;
    }

    /// <summary>Starts the members of a cluster from <see cref="Create"/>, and waits until all are ready.</summary>
    public Task StartAllAsync()
    {
        foreach (var member in _members)
            member.Start();
        return WaitUntilReadyAsync();
    }

    /// <summary>Waits until the specified members, or all members, serve clients and have caught up. Fails if one of them stops.</summary>
    public Task WaitUntilReadyAsync(params QuorateMember[] members) => WaitForAllAsync(members, static m => m.IsReady, "is ready");

    /// <summary>Waits until the specified members, or all members, serve clients. Fails if one of them stops.</summary>
    public Task WaitUntilServingAsync(params QuorateMember[] members) => WaitForAllAsync(members, static m => m.IsServing, "serves");

    /// <summary>Waits until the status of a member fulfills the condition, and returns that status.</summary>
    public async Task<MemberStatus> WaitForStatusAsync(
        int id,
        Func<MemberStatus, bool> condition,
        [CallerArgumentExpression(nameof(condition))] string what = ""
    )
    {
        MemberStatus? status = null;
        await Wait.UntilAsync(
            async () => condition(status = await this[id].StatusAsync()),
            what,
            details: () => $"The status of member {id} is: {status?.Summary}\n{EndOfLog()}"
        );
        return status!;
    }

    /// <summary>Waits until the condition is true. A timeout shows the end of the members' log.</summary>
    public Task WaitUntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        Wait.UntilAsync(condition, what, details: EndOfLog);

    /// <inheritdoc cref="WaitUntilAsync(Func{bool}, string)"/>
    public Task WaitUntilAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        Wait.UntilAsync(condition, what, details: EndOfLog);

    /// <summary>Creates a client of all running members. The caller disposes it.</summary>
    public QuorateClient Connect(Action<QuorateClientOptions>? configure = null)
    {
        var options = new QuorateClientOptions { ConnectionString = ConnectionString };
        configure?.Invoke(options);
        return QuorateClient.Create(options);
    }

    /// <summary>Waits until a member is ready, and creates a client that first connects to it. The caller disposes the client.</summary>
    public async Task<QuorateClient> ConnectAsync(QuorateMember member)
    {
        await WaitUntilReadyAsync(member);
        return QuorateClient.Create(member.ZooKeeper);
    }

    /// <summary>Stops all members and removes the directory.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_members.Select(static member => member.DisposeAsync().AsTask()));
        _directory.Dispose();
    }

    private async Task WaitForAllAsync(QuorateMember[] members, Func<QuorateMember, bool> condition, string what)
    {
        foreach (var member in members.Length > 0 ? members : [.. _members])
        {
            await WaitUntilAsync(() => condition(member) || member.Ended.IsCompleted, $"member {member.Options.Id} {what}");
            if (member.Ended.IsCompleted)
                throw new InvalidOperationException($"Member {member.Options.Id} has stopped.\n{EndOfLog()}", await member.Ended);
        }
    }

    private string EndOfLog() => "The members' log ends:\n" + string.Join('\n', Log.Messages().TakeLast(30));
}
