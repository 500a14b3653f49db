using System.Text.Json.Nodes;

namespace Quorate.Browser.Tests.Support;

/// <summary>
/// Adds users and HTTP access to a <see cref="ProcessCluster"/>, and addresses its members by their IDs, which start at 1.
/// </summary>
/// <param name="program">The executable, if it is not <see cref="TestedCommand.Path"/>.</param>
internal sealed class TestCluster(int count, string? program = null) : IDisposable
{
    private readonly ProcessCluster _cluster = ProcessCluster.Create(
        count,
        new ClusterOptions { ElectionTimeoutMs = null, Program = program }
    );
    private readonly List<string> _settings = [];

    public HttpClient Http { get; } = new();

    public string Servers => _cluster.Servers;

    public IEnumerable<int> Ids => Enumerable.Range(1, count);

    public ClusterMember this[int id] => _cluster[id - 1];

    public static string PasswordOf(string user) => "password-of-" + user;

    /// <summary>Returns the line of a users file for a user whose password is <see cref="PasswordOf"/>.</summary>
    public static string UserLineOf(string user, string permissions) => $"{user} {QuickSecret.Of(PasswordOf(user))} {permissions}";

    public int ClientPort(int id = 1) => this[id].Port;

    public string Url(int id = 1) => $"http://{HttpAddress(id)}/";

    public string HttpAddress(int id = 1) => this[id].HttpAddress;

    /// <summary>Returns a path in the cluster's directory.</summary>
    public string PathOf(string name) => Path.Join(_cluster.Directory, name);

    /// <summary>Adds a user to the users file. The first user must be added before the members start.</summary>
    public void AddUser(string name, string permissions)
    {
        if (!File.Exists(PathOf("users")))
            _settings.Add("users=" + PathOf("users"));
        File.AppendAllLines(PathOf("users"), [UserLineOf(name, permissions)]);
    }

    /// <summary>Starts all members, and waits until they are ready.</summary>
    /// <param name="settings">NAME=VALUE settings for this and all later starts. {id} stands for the member's ID.</param>
    public async Task StartAsync(params string[] settings)
    {
        // A long election timeout keeps the leader stable on a busy machine. The other protocols in these tests have none.
        if (count > 1 && !settings.Any(static setting => setting.StartsWith("protocol=", StringComparison.Ordinal)))
            _settings.Add("electionTimeoutMs=500");
        _settings.AddRange(settings);
        foreach (int id in Ids)
            Start(id);
        foreach (int id in Ids)
            await WaitUntilReadyAsync(id);
    }

    public void Start(int id)
    {
        this[id].Arguments = [.. _settings.SelectMany(setting => new[] { "--set", setting.Replace("{id}", $"{id}") })];
        this[id].Start();
    }

    public void Kill(int id) => this[id].Kill();

    public async Task<JsonNode> GetAsync(string path, int id = 1) => JsonNode.Parse(await Http.GetStringAsync(Url(id) + path))!;

    public Task WaitUntilReadyAsync(int id) => WaitUntilAsync(() => IsReadyAsync(id), $"member {id} is ready");

    public Task WaitUntilAsync(Func<Task<bool>> condition, string description) => _cluster.WaitUntilAsync(condition, description);

    public void Dispose()
    {
        Http.Dispose();
        _cluster.Dispose();
    }

    private async Task<bool> IsReadyAsync(int id)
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
    }
}
