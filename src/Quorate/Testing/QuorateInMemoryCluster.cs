using Quorate.Client;
using Quorate.Shell;
using Quorate.Testing;

namespace Quorate;

/// <summary>
/// Runs a real cluster in this process, so that you can test how an application handles network partitions and member failures.
/// </summary>
/// <remarks>
/// The members store their data in memory. Member N runs on simulated machine N, and each client runs on the machine that you choose.
/// </remarks>
public sealed class QuorateInMemoryCluster : IAsyncDisposable
{
    private readonly TestTopology _topology = new();
    private readonly QuorateMember[] _members;

    private readonly QuorateInMemoryOptions _options;

    private QuorateInMemoryCluster(int members, QuorateInMemoryOptions options)
    {
        _options = options;
        _members = new QuorateMember[members];
        for (int id = 1; id <= members; id++)
            _members[id - 1] = CreateMember(id, "127.0.0.1:0");
    }

    /// <summary>Starts a cluster, and waits until all of its members accept clients.</summary>
    public static Task<QuorateInMemoryCluster> StartAsync(int members = 3, CancellationToken cancellationToken = default) =>
        StartAsync(static _ => { }, members, cancellationToken);

    /// <summary>Starts a cluster with the specified settings, groups and custom primitives.</summary>
    /// <remarks>The task completes when all members accept clients and the configured groups are ready.</remarks>
    public static async Task<QuorateInMemoryCluster> StartAsync(
        Action<QuorateInMemoryOptions> configure,
        int members = 3,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(configure);
        ArgumentOutOfRangeException.ThrowIfLessThan(members, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(members, Kernel.Limits.MaxVoters);
        var options = new QuorateInMemoryOptions();
        configure(options);
        var cluster = new QuorateInMemoryCluster(members, options);
        try
        {
            foreach (var member in cluster._members)
                member.Start();
            var serving = cluster._members.Select(static member => member.Serving);
            await Task.WhenAll(serving).WaitAsync(cancellationToken).ConfigureAwait(false);
            if (cluster._members[0].Options.Groups.Length == 0)
                return cluster;
            var client = cluster.Connect(configure: static o => o.SessionTimeout = TimeSpan.FromSeconds(10));
            await using (client.ConfigureAwait(false))
                await QuorateInMemoryOptions.WaitForGroupsAsync(cluster._members[0], client, cancellationToken).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Gets the ID of the leader that a majority of the members follows, or 0 if there is none.</summary>
    public int Leader =>
        _members
            .Where(static member => !member.Ended.IsCompleted)
            .GroupBy(static member => member.Leader)
            .FirstOrDefault(led => led.Count() > _members.Length / 2)
            ?.Key
        ?? 0;

    /// <summary>Creates a client of this cluster. Dispose of the client before you dispose of the cluster.</summary>
    /// <param name="machine">
    /// The simulated machine on which the client runs. Pass a member's ID to use that member's machine, or any other number to use a
    /// separate machine.
    /// </param>
    /// <param name="configure">Changes the client's options. The session timeout is one second by default.</param>
    /// <returns>The client.</returns>
    public QuorateClient Connect(int machine = 0, Action<QuorateClientOptions>? configure = null)
    {
        var options = _options.Configure(new() { SessionTimeout = TimeSpan.FromSeconds(1) });
        configure?.Invoke(options);
        options.ConnectionString = string.Join(',', _members.Select(static member => member.ZooKeeper));
        options.WrapNetwork = (network, post) => _topology.Join(machine, network, post);
        return new ConnectedClient(ConnectionString.Apply(options));
    }

    /// <summary>
    /// Partitions the network, so that the specified machines can reach only each other. This replaces any earlier network partition.
    /// </summary>
    public void Isolate(params int[] machines) => _topology.Isolate(machines);

    /// <summary>Removes the network partition, so that all machines can reach each other again.</summary>
    public void Heal() => _topology.Isolate([]);

    /// <summary>
    /// Stops a member and discards its data. The cluster keeps its data as long as only a minority of the members is stopped.
    /// </summary>
    public Task StopAsync(int member) => Find(member).DisposeAsync().AsTask();

    /// <summary>Restarts a member, and waits until it has caught up.</summary>
    /// <remarks>If the member is running, it is stopped first. The member can catch up only while the cluster has a quorum.</remarks>
    public async Task RestartAsync(int member, CancellationToken cancellationToken = default)
    {
        string address = Find(member).ZooKeeper;
        await StopAsync(member).ConfigureAwait(false);
        var restarted = _members[member - 1] = CreateMember(member, address);
        restarted.Start();
        await restarted.Ready.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Stops all members and discards their data.</summary>
    public async ValueTask DisposeAsync()
    {
        Heal();
        await Task.WhenAll(_members.Select(static member => member.DisposeAsync().AsTask())).ConfigureAwait(false);
    }

    private QuorateMember Find(int member) =>
        member >= 1 && member <= _members.Length
            ? _members[member - 1]
            : throw new ArgumentOutOfRangeException(nameof(member), member, $"The members are numbered from 1 to {_members.Length}.");

    private QuorateMember CreateMember(int id, string clients)
    {
        var all = Enumerable
            .Range(1, _members.Length)
            .Select(static one => FormattableString.Invariant($"{one}={TestTopology.PeerOf(one)}"));
        var settings = new QuorateOptions
        {
            Id = id,
            Members = string.Join(',', all),
            Peer = "127.0.0.1:0",
            ZooKeeper = clients,
        };
        return _options.CreateMember(settings, (network, post) => _topology.Join(id, network, post));
    }
}
