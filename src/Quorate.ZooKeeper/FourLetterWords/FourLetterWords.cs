using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>
/// Answers four-letter-word commands, which arrive as the first four bytes of a connection and close it (zookeeper.md §3.4). Monitoring
/// tools parse the output, so every value must be accurate.
/// </summary>
internal sealed class FourLetterWords(ZooKeeperFace face, ISessions sessions, IMemberFigures? figures)
{
    private const string NotServing = "This ZooKeeper instance is not currently serving requests\n";

    /// <summary>What telnet sends before it closes; it wants no answer.</summary>
    private const int TelnetCloses = unchecked((int)0xfff4fffd);

    /// <summary>Bytes that follow `stmk`: the mask.</summary>
    private const int MaskBytes = 8;

    private static readonly string[] s_words =
    [
        "ruok", "isro", "srvr", "stat", "mntr", "conf", "cons", "envi", "wchs", "wchc", "wchp",
        "crst", "srst", "dirs", "dump", "hash", "gtmk", "stmk",
    ];

    /// <summary>The commands that by default work only on loopback, because they are expensive or reset metrics (ZOOKEEPER-2693).</summary>
    private static readonly string[] s_onlyAtHome = ["wchc", "wchp", "crst", "srst"];
    private static readonly CultureInfo s_plain = CultureInfo.InvariantCulture;

    /// <summary>The four bytes, read as a frame's length, are a word. (No frame is that long.)</summary>
    public static bool IsWord(int length) => length == TelnetCloses || WordOf(length) is not null;

    /// <summary>Bytes that the whole question has.</summary>
    public static int LengthOf(int length) => 4 + (WordOf(length) == "stmk" ? MaskBytes : 0);

    /// <summary>Writes the answer; one that may be long is returned instead, to be made in slices.</summary>
    public LongAnswer? Answer(int length, bool isSecure, ByteWriter into)
    {
        if (length == TelnetCloses) return null;
        string word = WordOf(length)!;
        bool isAllowed = IsAllowed(word, isSecure ? face.Options.SecureAddress : ClientAddress);
        if (isAllowed && sessions.Serving && Long(word) is { } answer) return answer;
        string text = !isAllowed ? word + " is not executed because it is not in the whitelist.\n"
            : word is "ruok" ? "imok"
            : word is "isro" ? sessions.Serving ? "rw" : "null"
            : word is "envi" ? Environment()
            : word is "gtmk" or "stmk" ? "0" // the trace mask: nothing is traced by kinds of packets here
            : !sessions.Serving ? NotServing
            : Tell(word);
        into.Bytes(Encoding.UTF8.GetBytes(text));
        return null;
    }

    /// <summary>The end of `stat`, and `srvr` behind its first line.</summary>
    public string Server()
    {
        var latency = face.Latency;
        var text = new StringBuilder();
        text.Append(s_plain, $"Latency min/avg/max: {latency.MinMillis}/{Fraction(latency.AverageMillis)}/{latency.MaxMillis}\n");
        text.Append(s_plain, $"Received: {face.Received}\nSent: {face.Sent}\nConnections: {face.ConnectionCount}\n");
        text.Append(s_plain, $"Outstanding: {Outstanding()}\n");
        text.Append(s_plain, $"Zxid: 0x{sessions.LastZxid:x}\nMode: {Mode}\nNode count: {NodeCount}\n");
        if (Mode != "leader") return text.ToString();
        var (last, min, max) = sessions.ProposalBytes;
        text.Append(s_plain, $"Proposal sizes last/min/max: {last}/{min}/{max}\n");
        return text.ToString();
    }

    /// <summary>`srvr` whatever the list says: zkServer.sh depends on it.</summary>
    private bool IsAllowed(string word, string listener)
    {
        string allowed = face.Options.FourLetterWords;
        if (word == "srvr") return true;
        if (string.IsNullOrWhiteSpace(allowed)) return !s_onlyAtHome.Contains(word) || Loopback.Is(listener);
        return allowed.Split(',', StringSplitOptions.TrimEntries).Any(w => w == "*" || w == word);
    }

    private LongAnswer? Long(string word) => word switch
    {
        "stat" => new ConnectionsText(face, whole: false, Version() + "Clients:\n", this),
        "cons" => new ConnectionsText(face, whole: true, "", null),
        "wchc" => new WatchesByConnection(face),
        "wchp" => new WatchesByPath(face),
        "dump" => new DumpText(face, sessions),
        _ => null,
    };

    private string Tell(string word)
    {
        switch (word)
        {
            case "srvr": return Version() + Server();
            case "mntr": return Monitor();
            case "conf": return Configuration();
            case "wchs": return Watches();
            case "hash": return face.Digests.Text(sessions.LastZxid);
            case "crst":
                foreach (var client in face.Slots) client?.ResetFigures();
                return "Connection stats reset.\n";
            case "srst":
                face.ResetFigures();
                return "Server stats reset.\n";
            default: return string.Create(s_plain, $"datadir_size: {SnapshotBytes}\nlogdir_size: {JournalBytes}\n");
        }
    }

    private string Watches()
    {
        var watches = face.Watches;
        string owners = string.Create(s_plain, $"{watches.DataOwners} connections watching {watches.DataPaths} paths");
        return string.Create(s_plain, $"{owners}\nTotal watches:{watches.DataCount}\n");
    }

    private string Mode => figures?.Mode ?? (sessions.Alone ? "standalone" : sessions.Leading ? "leader" : "follower");
    private string ClientAddress => figures is { ClientAddress.Length: > 0 } told ? told.ClientAddress : face.Options.ClientAddress;
    private long SnapshotBytes => figures?.SnapshotBytes ?? 0;
    private long JournalBytes => figures?.JournalBytes ?? 0;
    private int NodeCount => face.Tree.NodeCount + 1; // ZooKeeper enters the root twice

    private string Version() => string.Create(s_plain, $"Zookeeper version: {face.Options.VersionText}\n");

    /// <summary>
    /// As Java prints a double, with its point: a monitor that keeps types must not see an integer first and a fraction later.
    /// </summary>
    private static string Fraction(double value) => Math.Round(value, 4, MidpointRounding.AwayFromZero).ToString("0.0###", s_plain);

    private int Outstanding()
    {
        int sum = 0;
        foreach (var client in face.Slots) sum += client?.Unapplied ?? 0;
        return sum;
    }

    private string Monitor()
    {
        var text = new StringBuilder();
        void Line(string key, object value) => text.Append(s_plain, $"zk_{key}\t{value}\n");
        var latency = face.Latency;
        Line("version", face.Options.VersionText);
        Line("server_state", Mode);
        string peer = Mode switch { "leader" => "leading", "observer" => "observing", _ => "following" };
        if (!sessions.Alone) Line("peer_state", peer + " - broadcast");
        Line("avg_latency", Fraction(latency.AverageMillis));
        Line("min_latency", latency.MinMillis);
        Line("max_latency", latency.MaxMillis);
        Line("packets_received", face.Received);
        Line("packets_sent", face.Sent);
        Line("num_alive_connections", face.ConnectionCount);
        Line("outstanding_requests", Outstanding());
        Line("znode_count", NodeCount);
        Line("watch_count", face.WatchCount);
        Line("ephemerals_count", face.Tree.EphemeralCount);
        Line("approximate_data_size", face.Tree.DataBytes);
        Line("global_sessions", sessions.SessionCount);
        Line("local_sessions", 0);
        Line("connection_rejected", face.Shares.Rejected);
        if (figures is null) return text.ToString();
        Line("uptime", figures.UptimeMillis);
        Line("term", figures.Term);
        var more = new List<KeyValuePair<string, string>>();
        figures.AddTo(more);
        foreach (var (key, value) in more) Line(key, value);
        return text.ToString();
    }

    private string Configuration()
    {
        var o = face.Options;
        string port = ClientAddress[(ClientAddress.LastIndexOf(':') + 1)..];
        var text = new StringBuilder();
        text.Append(s_plain, $"clientPort={port}\nsecureClientPort={o.SecurePort}\n");
        text.Append(s_plain, $"dataDir={o.DataDirectory}\ndataDirSize={SnapshotBytes}\n");
        text.Append(s_plain, $"dataLogDir={o.DataDirectory}\ndataLogSize={JournalBytes}\n");
        text.Append(s_plain, $"tickTime={o.TickTimeMillis}\nmaxClientCnxns={o.MaxClientCnxns}\n");
        text.Append(s_plain, $"minSessionTimeout={o.SmallestTimeout}\nmaxSessionTimeout={o.LargestTimeout}\n");
        text.Append(s_plain, $"clientPortListenBacklog=-1\nserverId={sessions.Self.Value}\n");
        if (figures is null || sessions.Alone) return text.ToString();
        var more = new List<KeyValuePair<string, string>>();
        figures.AddConfiguration(more);
        foreach (var (key, value) in more) text.Append(s_plain, $"{key}={value}\n");
        text.Append("membership: \n").Append(Encoding.UTF8.GetString(face.Tree.Data(face.Tree.Find("/zookeeper/config"u8))));
        return text.Append('\n').ToString();
    }

    private string Environment()
    {
        var text = new StringBuilder("Environment:\n");
        text.Append(s_plain, $"zookeeper.version={face.Options.VersionText}\nhost.name=localhost\n");
        text.Append("java.version=none\njava.vendor=Quorate\njava.home=\njava.class.path=\n");
        text.Append("java.library.path=\njava.io.tmpdir=\njava.compiler=\n");
        text.Append(s_plain, $"os.name={RuntimeInformation.OSDescription}\nos.arch={RuntimeInformation.OSArchitecture}\nos.version=\n");
        text.Append(s_plain, $"user.name=\nuser.home=\nuser.dir={face.Options.DataDirectory}\n");
        return text.ToString();
    }

    private static string? WordOf(int length)
    {
        foreach (string word in s_words)
            if (((word[0] << 24) | (word[1] << 16) | (word[2] << 8) | word[3]) == length) return word;
        return null;
    }
}
