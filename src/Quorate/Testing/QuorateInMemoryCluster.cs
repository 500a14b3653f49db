using Quorate.Client;
using Quorate.Shell;
using Quorate.Testing;

namespace Quorate;

/// <summary>
/// A real cluster in this process, without disks, whose network can be split: for tests of what your code does then. Member N runs on
/// machine N, and clients run on whatever machine they are given.
/// </summary>
public sealed class QuorateInMemoryCluster : IAsyncDisposable
{
    private readonly Links _links = new();
    private readonly QuorateMember[] _members;

    private readonly QuorateInMemoryOptions _options;

    private QuorateInMemoryCluster(int members, QuorateInMemoryOptions options)
    {
        (_options, _members) = (options, new QuorateMember[members]);
        for (int id = 1; id <= members; id++) _members[id - 1] = CreateMember(id, "127.0.0.1:0");
    }

    /// <summary>Starts the members, and completes when all of them serve.</summary>
    public static Task<QuorateInMemoryCluster> StartAsync(int members = 3, CancellationToken cancellationToken = default) =>
        StartAsync(static _ => { }, members, cancellationToken);

    /// <summary>Starts members with settings, groups or primitives of your own, and completes when they and the groups serve.</summary>
    public static async Task<QuorateInMemoryCluster> StartAsync(
        Action<QuorateInMemoryOptions> configure, int members = 3, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(configure);
        ArgumentOutOfRangeException.ThrowIfLessThan(members, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(members, Kernel.Limits.MaxVoters);
        var options = new QuorateInMemoryOptions();
        configure(options);
        var cluster = new QuorateInMemoryCluster(members, options);
        try
        {
            foreach (var member in cluster._members) member.Start();
            var serving = cluster._members.Select(static member => member.Serving);
            await Task.WhenAll(serving).WaitAsync(cancellationToken).ConfigureAwait(false);
            if (cluster._members[0].Options.Groups.Length == 0) return cluster;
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

    /// <summary>The member that most members follow; 0: there is none now.</summary>
    public int Leader =>
        _members.Where(static member => !member.Ended.IsCompleted).GroupBy(static member => member.Leader)
            .FirstOrDefault(led => led.Count() > _members.Length / 2)?.Key ?? 0;

    /// <summary>A client on a member's machine, or with any other number on one of its own. Dispose it before the cluster.</summary>
    public QuorateClient Connect(int machine = 0, Action<QuorateClientOptions>? configure = null)
    {
        var options = _options.Configure(new() { SessionTimeout = TimeSpan.FromSeconds(1) });
        configure?.Invoke(options);
        options.ConnectionString = string.Join(',', _members.Select(static member => member.ZooKeeper));
        options.Through = (network, post) => _links.Join(machine, network, post);
        return new ConnectedClient(ConnectionString.Apply(options));
    }

    /// <summary>
    /// Splits the network: these machines reach each other and nobody else, and the others have the rest. It takes the place of an earlier
    /// split.
    /// </summary>
    public void Isolate(params int[] machines) => _links.Isolate(machines);

    /// <summary>Everybody reaches everybody again.</summary>
    public void Heal() => _links.Isolate([]);

    /// <summary>Stops a member. Its data is discarded, so stop no more than a minority if the cluster is to keep its own.</summary>
    public Task StopAsync(int member) => Find(member).DisposeAsync().AsTask();

    /// <summary>Starts a member again, after stopping it if it runs, and completes when it has caught up. That needs a quorum.</summary>
    public async Task RestartAsync(int member, CancellationToken cancellationToken = default)
    {
        string address = Find(member).ZooKeeper;
        await StopAsync(member).ConfigureAwait(false);
        var restarted = _members[member - 1] = CreateMember(member, address);
        restarted.Start();
        await restarted.Ready.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        Heal();
        await Task.WhenAll(_members.Select(static member => member.DisposeAsync().AsTask())).ConfigureAwait(false);
    }

    private QuorateMember Find(int member) => member >= 1 && member <= _members.Length ? _members[member - 1]
        : throw new ArgumentOutOfRangeException(nameof(member), member, $"The members are numbered from 1 to {_members.Length}.");

    private QuorateMember CreateMember(int id, string clients)
    {
        var all = Enumerable.Range(1, _members.Length).Select(static one => FormattableString.Invariant($"{one}={Links.PeerOf(one)}"));
        var settings = new QuorateOptions { Id = id, Members = string.Join(',', all), Peer = "127.0.0.1:0", ZooKeeper = clients };
        return _options.CreateMember(settings, (network, post) => _links.Join(id, network, post));
    }
}
