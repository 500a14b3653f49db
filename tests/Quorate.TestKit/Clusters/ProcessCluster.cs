namespace Quorate.TestKit;

/// <summary>A cluster of real <c>quorate serve</c> processes on free loopback ports.</summary>
/// <example>
/// <code>
/// await using var cluster = await ProcessCluster.StartAsync(3);
/// await using var client = QuorateClient.Create(new QuorateClientOptions { ConnectionString = cluster.Servers });
/// var leader = await cluster.LeaderAsync();
/// leader.Kill();
/// await leader.RestartAsync();
/// </code>
/// </example>
public sealed class ProcessCluster : Ensemble
{
    private readonly List<ClusterMember> _joining = [];

    private ProcessCluster(int count, ClusterOptions options)
        : base(options)
    {
        Members = [.. Enumerable.Range(1, count).Select(id => new ClusterMember(this, id))];
        if (options.Protocol == "pbft")
        {
            string keys = Path.Join(Directory, "group.keys");
            File.WriteAllLines(keys, Members.Select(static member => member.CreateKey()));
            foreach (var member in Members)
                member.KeysFile = keys;
        }
    }

    public override IReadOnlyList<ClusterMember> Members { get; }

    public override ClusterMember this[int index] => Members[index];

    /// <summary>Creates a cluster without starting it, so that a test can prepare files or start the members one by one.</summary>
    public static ProcessCluster Create(int count, ClusterOptions? options = null) => new(count, options ?? new ClusterOptions());

    /// <summary>Starts a cluster and waits until all members serve clients.</summary>
    /// <param name="count">The number of members.</param>
    public static ProcessCluster Start(int count, ClusterOptions options) => Started(Create(count, options));

    /// <inheritdoc cref="Start(int, ClusterOptions)"/>
    /// <param name="settings">Settings in the form NAME=VALUE.</param>
    public static ProcessCluster Start(int count, params string[] settings) => Start(count, new ClusterOptions { Settings = settings });

    /// <inheritdoc cref="Start(int, ClusterOptions)"/>
    public static Task<ProcessCluster> StartAsync(int count, ClusterOptions options) => OnOwnThread(() => Start(count, options));

    /// <inheritdoc cref="Start(int, string[])"/>
    public static Task<ProcessCluster> StartAsync(int count, params string[] settings) => OnOwnThread(() => Start(count, settings));

    public override ClusterMember Leader(double seconds = Wait.Seconds) => (ClusterMember)base.Leader(seconds);

    /// <inheritdoc cref="Leader"/>
    public Task<ClusterMember> LeaderAsync(double seconds = Wait.Seconds) => OnOwnThread(() => Leader(seconds));

    public override ClusterMember Follower() => (ClusterMember)base.Follower();

    /// <summary>Runs a client command such as <c>map get</c> against this cluster, and waits until it exits.</summary>
    public ProcessResult Run(params string[] arguments)
    {
        int end = Array.IndexOf(arguments, "--") is >= 0 and var separator ? separator : arguments.Length;
        return ChildProcess.Run([TestedCommand.Path, .. arguments[..end], "--servers", Servers, .. arguments[end..]], 90);
    }

    /// <summary>Creates a member with the next ID, for a test of <c>members add</c>. The caller starts and disposes it.</summary>
    /// <remarks>It is not listed in <see cref="Members"/>, and the other members keep their command lines.</remarks>
    public ClusterMember CreateJoiningMember()
    {
        _joining.Add(new ClusterMember(this, Members.Count + _joining.Count + 1));
        return _joining[^1];
    }

    /// <summary>Returns the members that are listed on a member's command line.</summary>
    internal List<ClusterMember> MembersKnownTo(ClusterMember member) => [.. Members, .. _joining.Where(other => other.Id <= member.Id)];
}
