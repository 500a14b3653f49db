using System.Net.NetworkInformation;

namespace Quorate.TestKit;

/// <summary>One <c>quorate serve</c> process of a <see cref="ProcessCluster"/>. Changes to its properties apply at its next start.</summary>
public sealed class ClusterMember : ServerProcess
{
    private readonly ProcessCluster _cluster;

    internal ClusterMember(ProcessCluster cluster, int id)
        : base(Path.Join(cluster.Directory, $"{id}"), id, Ports.Free())
    {
        _cluster = cluster;
        Program = Options.Program ?? (Options.Record ? TestedCommand.Managed : TestedCommand.Path);
        Data = Path.Join(Directory, "data");
        AdvertisedPeerPort = PeerPort;
    }

    public int HttpPort { get; } = Ports.Free();

    /// <summary>Gets the address of the HTTP API in the form HOST:PORT.</summary>
    public string HttpAddress => $"127.0.0.1:{HttpPort}";

    /// <summary>Gets the port on which this member listens for other members.</summary>
    public int PeerPort { get; } = Ports.Free();

    /// <summary>Gets or sets the port to which other members connect, so that a test can put a relay in between.</summary>
    public int AdvertisedPeerPort { get; set; }

    /// <summary>Gets or sets the data directory.</summary>
    public string Data { get; set; }

    /// <summary>Gets or sets the executable.</summary>
    public string Program { get; set; }

    /// <summary>Gets or sets additional arguments of <c>quorate serve</c> for this member alone.</summary>
    public IReadOnlyList<string> Arguments { get; set; } = [];

    /// <summary>Gets or sets the file with the public keys of all members. Only PBFT has one.</summary>
    public string? KeysFile { get; set; }

    public string PidFile => Path.Join(Directory, "pid");

    /// <summary>Gets the directory of the flight recorder, if <see cref="ClusterOptions.Record"/> is set.</summary>
    public string RecordDirectory => Path.Join(Directory, "record");

    /// <summary>Gets the line <c>ready: id=1 zookeeper=HOST:PORT http=HOST:PORT</c>, or null if it has not been printed yet.</summary>
    public string? ReadyLine => Process.Output.Split('\n').FirstOrDefault(static line => line.StartsWith("ready: "));

    private ClusterOptions Options => _cluster.Options;

    private string PeerAddress => $"127.0.0.1:{PeerPort}";

    private string ClockFile => Path.Join(Directory, "clock");

    /// <summary>Creates a client for this member's HTTP API. The caller disposes it.</summary>
    public HttpClient CreateHttpClient() =>
        new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://{HttpAddress}/") };

    /// <summary>
    /// Sets the offset of this member's wall clock from the machine's. Its monotonic clock is not affected. Requires
    /// <see cref="ClusterOptions.OwnClocks"/>.
    /// </summary>
    public void SetClock(int seconds) => File.WriteAllText(ClockFile, $"{seconds:+0;-0}");

    /// <summary>Returns the program and the arguments of the next start.</summary>
    public List<string> Command()
    {
        List<string> command = [Program, "serve", "--data", Data, "--zookeeper", Address, "--http", HttpAddress, "--pid-file", PidFile];
        command.AddRange(MembershipArguments());
        if (Options.Record)
            command.AddRange(["--record", RecordDirectory]);
        if (Options.Protocol != "raft")
            command.AddRange(["--protocol", Options.Protocol]);
        var settings = Options.Settings.Reverse().DistinctBy(NameOf).Reverse();
        string[] given = [.. settings.SelectMany(Set), .. Options.Arguments, .. Arguments];
        var implied = Options.ImpliedSettings().ExceptBy(given.Select(NameOf), NameOf);
        return [.. command, .. implied.SelectMany(Set), .. given];

        static string[] Set(string setting) => ["--set", setting];
        static string NameOf(string setting) => setting.Split('=')[0];
    }

    /// <summary>Creates this member's PBFT key, and returns its line of the keys file.</summary>
    public string CreateKey() =>
        ChildProcess.Run([Program, "keys", "new", "--id", $"{Id}", "--data", Data, "--peer", PeerAddress]).AssertSuccess().Trim();

    /// <summary>The HTTP server starts in parallel with the member, so it may listen later than the client port answers.</summary>
    protected override bool IsServing() =>
        base.IsServing() && IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(listener => listener.Port == HttpPort);

    protected override ChildProcess Spawn()
    {
        List<(string, string)> environment = [.. Options.Environment];
        if (Options.HeapLimit > 0)
            environment.Add(("DOTNET_GCHeapHardLimit", $"{Options.HeapLimit:x}")); // Native AOT ignores a value with 0x.
        if (Options.OwnClocks)
            environment.AddRange(OwnClockVariables());
        return ChildProcess.Start(Command(), new ChildOptions { Environment = environment });
    }

    private List<string> MembershipArguments()
    {
        var known = _cluster.MembersKnownTo(this);
        List<string> arguments = known.Count > 1 ? ["--id", $"{Id}"] : [];
        var peers = known.Select(static member => $"{member.Id}=127.0.0.1:{member.AdvertisedPeerPort}");
        if (KeysFile is { } keys)
            arguments.AddRange(["--keys", keys]);
        else if (known.Count > 1)
            arguments.AddRange(["--members", string.Join(',', peers)]);
        if (AdvertisedPeerPort != PeerPort)
            arguments.AddRange(["--peer", PeerAddress]);
        return arguments;
    }

    private (string, string)[] OwnClockVariables()
    {
        Prerequisites.Require(Needs.FakeTime);
        if (!File.Exists(ClockFile))
            SetClock(0);
        return
        [
            ("LD_PRELOAD", Prerequisites.FakeTime!),
            ("FAKETIME_TIMESTAMP_FILE", ClockFile),
            ("FAKETIME_CACHE_DURATION", "1"),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
            ("FAKETIME_FORCE_MONOTONIC_FIX", "0"), // Otherwise, the timers of the runtime spin.
        ];
    }
}
