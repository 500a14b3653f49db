namespace Quorate.Contract.Tests.Embedded;

/// <summary>Applications whose embedded members find each other by a host name, and have a secret and a users file.</summary>
internal sealed class HostedCluster : IDisposable
{
    private const string Secret = "a secret for the tests of embedded members";

    private static readonly string s_clientKey = ChildProcess
        .Run([TestedCommand.Path, "client-key"], options: new() { Environment = [("QUORATE_SECRET", Secret)] })
        .AssertSuccess()
        .Trim();

    private readonly TemporaryDirectory _directory = new();
    private readonly int[] _peerPorts;
    private readonly int[] _clientPorts;
    private readonly string[] _settings;

    public HostedCluster(int count, params string[] settings)
    {
        (_peerPorts, _clientPorts, _settings) = (Ports.Free(count), Ports.Free(count), settings);
        File.WriteAllText(_directory.PathOf("users"), "anyone -\n"); // for the applications' own clients
        AddUser("ann");
        Hosts = [.. Enumerable.Range(0, count).Select(Start)];
    }

    public TestApplication[] Hosts { get; }

    public string AuditLogOf(int index) => _directory.PathOf($"audit{index}");

    public void AddUser(string name) =>
        File.AppendAllText(_directory.PathOf("users"), $"{name} {QuickSecret.Of(name)} read=* write=* hold=* manage=*\n");

    public Task MisbehaveAsync(Misbehavior misbehavior) =>
        Task.WhenAll(
            Hosts.Select(async host =>
            {
                await host.WaitForAsync("started");
                await host.MisbehaveAsync(misbehavior);
            })
        );

    public QuorateClient Connect(string user = "ann", int? only = null) => QuorateClient.Create(ConnectionString(user, only));

    public string ConnectionString(string user = "ann", int? only = null) =>
        string.Join(',', _clientPorts.Where((_, index) => (only ?? index) == index).Select(static port => $"127.0.0.1:{port}"))
        + $";clientKey={s_clientKey};user={user};password={user};sessionTimeout=20s;operationTimeout=2min";

    /// <summary>Writes through a new connection to one member.</summary>
    public async Task WriteAsync(int index, string user = "ann")
    {
        await using var client = Connect(user, index);
        var failure = await Record.ExceptionAsync(() => client.GetCounter("writes").AddAsync(1));
        Assert.True(failure is null, $"{failure}\n{Hosts[index].Process.Tail()}");
    }

    /// <summary>Waits until every member serves, and returns the index of the leader.</summary>
    public async Task<int> LeaderAsync()
    {
        await Task.WhenAll(Hosts.Select((_, index) => WriteAsync(index)));
        int leader = -1;
        await Wait.UntilAsync(() => (leader = Array.FindIndex(Hosts, static host => Leads(host.Process.Error))) >= 0);
        return leader;

        static bool Leads(string log) =>
            log.LastIndexOf(" Leading:", StringComparison.Ordinal) > log.LastIndexOf(" NotLeading:", StringComparison.Ordinal);
    }

    public void Dispose()
    {
        Array.ForEach(Hosts, static host => host.Dispose());
        _directory.Dispose();
    }

    private TestApplication Start(int index) =>
        new([
            $"Quorate:Join={string.Join(',', _peerPorts.Select(static port => $"localhost:{port}"))}",
            $"Quorate:Peer=127.0.0.1:{_peerPorts[index]}",
            $"Quorate:Advertise=localhost:{_peerPorts[index]}",
            $"Quorate:ZooKeeper=127.0.0.1:{_clientPorts[index]}",
            $"Quorate:Data={_directory.PathOf($"{index}")}",
            $"Quorate:Users={_directory.PathOf("users")}",
            $"Quorate:AuditLog={AuditLogOf(index)}",
            $"Quorate:Voters={_peerPorts.Length}",
            $"Quorate:Secret={Secret}",
            $"Quorate:{ClusterOptions.SmallSegments}",
            "Quorate:ClusterName=shop",
            "Quorate:ElectionTimeoutMs=1000",
            "Quorate:MinSessionTimeout=8s",
            "Quorate:FormingDelayMs=1000",
            .. _settings,
        ]);
}
