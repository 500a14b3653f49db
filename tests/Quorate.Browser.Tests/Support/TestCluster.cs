using System.Diagnostics;
using System.Text.Json.Nodes;
using Quorate.Commands;

namespace Quorate.Browser.Tests.Support;

/// <summary>Runs members as real processes on 127.0.0.1. Member IDs start at 1.</summary>
internal sealed class TestCluster(int count) : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly (int ZooKeeper, int Peer, int Http) _ports = LocalCluster.FreePorts(count);
    private readonly Dictionary<int, Command> _members = [];

    public HttpClient Http { get; } = new();

    /// <summary>Gets the NAME=VALUE settings for members that start from now on. {id} stands for the member's ID.</summary>
    public List<string> Settings { get; } = ["segmentBytes=20971520"];

    public string Servers => string.Join(',', Ids.Select(id => LocalCluster.Loopback(ClientPort(id))));

    public IEnumerable<int> Ids => Enumerable.Range(1, count);

    public Command this[int id] => _members[id];

    public int ClientPort(int id = 1) => _ports.ZooKeeper + id - 1;

    public string Url(int id = 1) => $"http://{HttpAddress(id)}/";

    public string HttpAddress(int id = 1) => LocalCluster.Loopback(_ports.Http + id - 1);

    /// <summary>Returns a path in the cluster's directory. A member's data is in the folder that is named for its ID.</summary>
    public string PathOf(string name) => Path.Join(_directory.Path, name);

    public static string PasswordOf(string user) => "password-of-" + user;

    /// <summary>Adds a user with the flags of <c>quorate user add</c>. The first user must be added before the members start.</summary>
    public void AddUser(string name, params string[] permissions)
    {
        using var command = Command.Start(["user", "add", name, "--file", PathOf("users"), .. permissions]);
        command.Type(PasswordOf(name));
        Assert.True(command.WaitForEnd(60) == 0, command.Error);
        if (!Settings.Contains("users=" + PathOf("users")))
            Settings.Add("users=" + PathOf("users"));
    }

    /// <summary>Starts all members, and waits until they are ready.</summary>
    public async Task StartAsync(params string[] settings)
    {
        Settings.AddRange(settings);
        foreach (int id in Ids)
            Start(id);
        foreach (int id in Ids)
            await WaitUntilReadyAsync(id);
    }

    public void Start(int id)
    {
        List<string> arguments =
        [
            "serve",
            "--id",
            $"{id}",
            "--data",
            PathOf($"{id}"),
            "--zookeeper",
            LocalCluster.Loopback(ClientPort(id)),
            "--http",
            HttpAddress(id),
            "--until-input-ends",
        ];
        if (count > 1)
            arguments.AddRange("--members", string.Join(',', Ids.Select(i => $"{i}={LocalCluster.Loopback(_ports.Peer + i - 1)}")));
        foreach (string setting in Settings)
            arguments.AddRange("--set", setting.Replace("{id}", $"{id}", StringComparison.Ordinal));
        _members.Add(id, Command.Start([.. arguments]));
    }

    public void Kill(int id)
    {
        using var member = _members[id];
        _members.Remove(id);
        Signals.Send(member.Pid, 9);
        member.WaitForEnd(60);
    }

    public async Task<JsonNode> GetAsync(string path, int id = 1) => JsonNode.Parse(await Http.GetStringAsync(Url(id) + path))!;

    public Task WaitUntilReadyAsync(int id) =>
        WaitUntilAsync(
            async () =>
            {
                try
                {
                    using var response = await Http.GetAsync(Url(id) + "health/ready");
                    return response.IsSuccessStatusCode;
                }
                catch (HttpRequestException)
                {
                    return false; // the member is not listening yet
                }
            },
            $"member {id} is ready"
        );

    public async Task WaitUntilAsync(Func<Task<bool>> condition, string description)
    {
        for (long start = Stopwatch.GetTimestamp(); !await condition(); await Task.Delay(100))
            if (Stopwatch.GetElapsedTime(start).TotalSeconds > 60)
                Assert.Fail($"Timed out waiting until {description}.\n{string.Join('\n', _members.Values.Select(m => m.Out + m.Error))}");
    }

    public void Dispose()
    {
        foreach (int id in _members.Keys.ToArray())
            Kill(id);
        Http.Dispose();
        _directory.Dispose();
    }
}
