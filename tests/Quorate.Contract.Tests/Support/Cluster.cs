namespace Quorate.Contract.Tests.Support;

/// <summary>Real member processes on loopback ports, with timeouts that a loaded machine does not reach.</summary>
internal sealed class Cluster : IDisposable
{
    /// <summary>The program under test.</summary>
    public static readonly string Command = Environment.GetEnvironmentVariable("TESTED_COMMAND") ?? Mode.Quorate;

    private static readonly string[] s_timeouts = ["electionTimeoutMs=1000", "minSessionTimeout=8s", "maxSessionTimeout=2min"];

    private Cluster(Ensemble ensemble) => Ensemble = ensemble;

    public Ensemble Ensemble { get; }

    /// <summary>Gets the client addresses of all members, separated by commas.</summary>
    public string Servers => Ensemble.Servers;

    /// <summary>Gets a member by its index, which is its id minus one.</summary>
    public QuorateMember this[int index] => (QuorateMember)Ensemble[index];

    /// <summary>Starts the members and waits until all of them serve.</summary>
    /// <param name="count">The number of members.</param>
    /// <param name="settings">
    /// NAME=VALUE for each <c>--set</c>. They replace the default timeouts of the same name. The election timeout may be at most an eighth
    /// of the shortest session timeout.
    /// </param>
    public static Cluster Start(int count, params string[] settings) => StartProgram(Command, count, settings);

    /// <summary>Starts members that run the specified program, such as an older release.</summary>
    public static Cluster StartProgram(string program, int count, params string[] settings)
    {
        var defaults = s_timeouts.Where(timeout => !settings.Any(setting => setting.Split('=')[0] == timeout.Split('=')[0]));
        string[] arguments = [.. defaults.Concat(settings).SelectMany(setting => new[] { "--set", setting })];
        var ensemble = Ensemble.Make(zookeeper: false, count, new Setting { More = arguments });
        try
        {
            foreach (var member in ensemble.Members.Cast<QuorateMember>())
            {
                member.Program = program;
                member.Start();
            }
            ensemble.WaitUntilAllServe(120);
            return new Cluster(ensemble);
        }
        catch
        {
            ensemble.Dispose();
            throw;
        }
    }

    /// <summary>Creates a client with a session timeout of one minute. The caller disposes it.</summary>
    public QuorateClient Connect(Action<QuorateClientOptions>? configure = null)
    {
        var options = new QuorateClientOptions { ConnectionString = Servers, SessionTimeout = TimeSpan.FromMinutes(1) };
        configure?.Invoke(options);
        return QuorateClient.Create(options);
    }

    /// <summary>Runs the command with these arguments and <c>--servers</c>, and waits until it exits.</summary>
    public (int Code, string Out, string Err) Run(params string[] arguments) =>
        Child.Run(Path.Combine(Mode.Scratch, Guid.NewGuid().ToString("n")), [Command, .. arguments, "--servers", Servers], 90);

    /// <summary>Creates an HTTP client for one member. The caller disposes it.</summary>
    public HttpClient Http(int index = 0) => new() { BaseAddress = new Uri($"http://127.0.0.1:{this[index].HttpPort}") };

    public void Dispose() => Ensemble.Dispose();
}
