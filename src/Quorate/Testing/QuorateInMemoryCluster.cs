using System.Collections.Concurrent;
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
    private const int MaxAttempts = 10;
    private const string AnyPort = "127.0.0.1:0";

    private readonly TestTopology _topology;
    private readonly QuorateMember[] _members;
    private readonly QuorateInMemoryOptions _options;
    private readonly ConcurrentQueue<QuorateClient> _ownedClients = [];

    private QuorateInMemoryCluster(int members, QuorateInMemoryOptions options, bool hasSockets)
    {
        _options = options;
        _topology = new TestTopology(hasSockets);
        Members = new TestMembers(options, members);
        Groups = new TestGroups(this);
        _members = new QuorateMember[members];
        for (int id = 1; id <= members; id++)
            _members[id - 1] = CreateMember(id, AnyPort);
    }

    internal TestMembers Members { get; }

    internal TestGroups Groups { get; }

    internal QuorateMember FirstMember => _members[0];

    /// <summary>Gets or sets the run of <see cref="QuorateInMemory.RunWithFaultsAsync"/> to which the cluster belongs.</summary>
    internal FaultRun? Faults { get; set; }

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
        return await StartAsync(options, members, hasSockets: true, cancellationToken).ConfigureAwait(false);
    }

    internal static async Task<QuorateInMemoryCluster> StartAsync(
        QuorateInMemoryOptions options,
        int members,
        bool hasSockets,
        CancellationToken cancellationToken
    )
    {
        var cluster = new QuorateInMemoryCluster(members, options, hasSockets);
        try
        {
            cluster.Members.UseTime(options.TimeProvider);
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
    /// <param name="configure">
    /// Changes the client's options. The session timeout is one second by default, and ten in a run with faults.
    /// </param>
    /// <returns>The client.</returns>
    public QuorateClient Connect(int machine = 0, Action<QuorateClientOptions>? configure = null)
    {
        var options = _options.Configure(Faults is null ? new() { SessionTimeout = TimeSpan.FromSeconds(1) } : new());
        configure?.Invoke(options);
        var client = QuorateClient.Create(Redirect(options, machine, hasFaults: true));
        if (Faults is not null)
            _ownedClients.Enqueue(client);
        return client;
    }

    /// <summary>
    /// Creates a client that <see cref="QuorateInMemory.RunWithFaultsAsync"/> leaves alone, to prepare and check the test's data. It is
    /// disposed with the cluster.
    /// </summary>
    public QuorateClient ConnectWithoutFaults()
    {
        var client = QuorateClient.Create(Redirect(_options.Configure(new()), machine: 0, hasFaults: false));
        _ownedClients.Enqueue(client);
        return client;
    }

    /// <summary>Calls the application, and repeats the call if it fails after an injected fault, as a real caller would.</summary>
    /// <remarks>
    /// The call is made up to ten times. It is repeated after an unknown outcome, a lost grant, an unavailable cluster, a cancellation, or
    /// the <see cref="HttpRequestException"/> of a server error. In a run without faults, it is made once.
    /// </remarks>
    /// <param name="call">The call. For an HTTP request, include <see cref="HttpResponseMessage.EnsureSuccessStatusCode"/>.</param>
    public async Task RetryAsync(Func<Task> call)
    {
        ArgumentNullException.ThrowIfNull(call);
        if (Faults is not null) // a pause blocks its thread, which must not be the one that starts the test's other callers
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await call().ConfigureAwait(false);
                return;
            }
            catch (Exception failure)
                when (attempt < MaxAttempts && FaultRun.IsReportedFault(failure) && Faults?.Schedule.Injected is [_, ..])
            {
                await Task.Delay(attempt * attempt).ConfigureAwait(false);
            }
        }
    }

    /// <inheritdoc cref="RetryAsync(Func{Task})" path="/summary|/remarks"/>
    /// <param name="call">The call. It is also repeated if it returns an <see cref="HttpResponseMessage"/> with a server error.</param>
    /// <returns>The result of the last attempt.</returns>
    /// <exception cref="HttpRequestException">The last attempt has returned a server error.</exception>
    public async Task<T> RetryAsync<T>(Func<Task<T>> call)
    {
        ArgumentNullException.ThrowIfNull(call);
        T result = default!;
        await RetryAsync(KeepResultAsync).ConfigureAwait(false);
        return result;

        async Task KeepResultAsync()
        {
            result = await call().ConfigureAwait(false);
            if (result is HttpResponseMessage { StatusCode: >= System.Net.HttpStatusCode.InternalServerError } response)
                response.EnsureSuccessStatusCode();
        }
    }

    /// <summary>
    /// Marks a step outside Quorate at which <see cref="QuorateInMemory.RunWithFaultsAsync"/> may pause the caller, and let it lose its
    /// locks and work items. Call it at the start of each write in the test double of a database or another service.
    /// </summary>
    /// <param name="name">The name of the step in a failure's message.</param>
    public Task FaultPointAsync(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return Faults?.VisitAsync(name) ?? Task.CompletedTask;
    }

    /// <summary>Sets the <see cref="QuorateInMemoryOptions.TimeProvider"/> of a cluster that is already running.</summary>
    /// <remarks>Call it at the start of a test in <see cref="QuorateInMemory.RunWithFaultsAsync"/>, so that each run has its own.</remarks>
    /// <exception cref="InvalidOperationException">The cluster already follows another provider.</exception>
    public void UseTimeProvider(TimeProvider timeProvider)
    {
        ArgumentNullException.ThrowIfNull(timeProvider);
        Members.UseTime(timeProvider);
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
    public Task StopAsync(int member) => StopAsync(Find(member));

    /// <summary>Restarts a member, and waits until it has caught up.</summary>
    /// <remarks>If the member is running, it is stopped first. The member can catch up only while the cluster has a quorum.</remarks>
    public async Task RestartAsync(int member, CancellationToken cancellationToken = default)
    {
        string address = _topology.HasSockets ? Find(member).ZooKeeper : AnyPort;
        await StopAsync(member).ConfigureAwait(false);
        var restarted = _members[member - 1] = CreateMember(member, address);
        restarted.Start();
        await restarted.Ready.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Stops all members and discards their data.</summary>
    public async ValueTask DisposeAsync()
    {
        Heal();
        await Task.WhenAll(_ownedClients.Select(static client => client.DisposeAsync().AsTask())).ConfigureAwait(false);
        await Task.WhenAll(_members.Select(StopAsync)).ConfigureAwait(false);
        await Members.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Points a client of an application at this cluster.</summary>
    internal void Redirect(QuorateClientOptions options) => Redirect(_options.Configure(options), machine: 0, hasFaults: true);

    private QuorateClientOptions Redirect(QuorateClientOptions options, int machine, bool hasFaults)
    {
        options.ConnectionString = ConnectionString.Redirect(
            options.ConnectionString,
            string.Join(',', _members.Select(static member => member.ZooKeeper))
        );
        options.WrapNetwork = (network, post) => _topology.Join(machine, network, post);
        options.HasNoSockets = !_topology.HasSockets;
        options.TestClock = Members.Clock;
        options.Interceptor = Faults?.CreateInterceptor(hasFaults);
        return options;
    }

    private async Task StopAsync(QuorateMember member)
    {
        await member.DisposeAsync().ConfigureAwait(false);
        _topology.OnStopped(member.ZooKeeper);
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
            Peer = AnyPort,
            ZooKeeper = clients,
        };
        if (!_topology.HasSockets)
            settings.Data = Members.KeyDirectory;
        return Members.Create(settings, (network, post) => _topology.Join(id, network, post));
    }
}
