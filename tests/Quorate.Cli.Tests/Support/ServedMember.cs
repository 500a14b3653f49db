namespace Quorate.Cli.Tests.Support;

/// <summary>Runs <c>quorate serve</c> as a single member in memory, which allows short sessions.</summary>
public sealed class ServedMember : IDisposable
{
    private readonly ProcessCluster _cluster;

    public ServedMember()
        : this([]) { }

    /// <param name="settings">Settings in the form NAME=VALUE.</param>
    internal ServedMember(params string[] settings)
    {
        string[] all = ["storage=memory", "minSessionTimeout=500", .. settings];
        _cluster = ProcessCluster.Start(1, new ClusterOptions { Settings = all, ElectionTimeoutMs = null });
        _cluster[0].Process.WaitForOutput("ready: ");
    }

    public string Servers => _cluster.Servers;

    public string Http => _cluster[0].HttpAddress;

    public void Kill() => _cluster[0].Kill();

    /// <summary>Sends SIGTERM, and returns the exit code.</summary>
    public int Stop() => _cluster[0].Stop(30);

    /// <summary>Runs a command against this member.</summary>
    public ProcessResult Run(params string[] arguments) => _cluster.Run(arguments);

    /// <summary>Returns the arguments with this member as --servers, which must precede a "--".</summary>
    /// <param name="options">Options of the connection string, each starting with a semicolon.</param>
    public string[] WithServers(string[] arguments, string options = "")
    {
        int end = Array.IndexOf(arguments, "--") is >= 0 and var separator ? separator : arguments.Length;
        return [.. arguments[..end], "--servers", Servers + options, .. arguments[end..]];
    }

    public void Dispose() => _cluster.Dispose();
}
