using System.Globalization;
using Quorate.Commands;
using Quorate.Lab.Bench;
using Quorate.Lab.Chaos.Proxy;

namespace Quorate.Lab.Chaos.Members;

/// <summary>A cluster of local processes behind the proxy. Member indexes start at 0, and their proxy endpoints at 1.</summary>
internal abstract class Ensemble : IDisposable
{
    private readonly MemberProcess?[] _processes;

    protected Ensemble(int count, string directory, int ports)
    {
        Count = count;
        Directory = directory;
        FirstPort = LocalCluster.FreePorts((ports + 2) / 3).ZooKeeper;
        _processes = new MemberProcess?[count];
    }

    public int Count { get; }

    public string Directory { get; }

    public abstract string Name { get; }

    /// <summary>Every port of the proxy.</summary>
    public abstract IReadOnlyList<Route> Routes { get; }

    /// <summary>How the proxy knows who dials; null: by the port.</summary>
    public virtual Func<ReadOnlySpan<byte>, int>? IdentifyCaller => null;

    /// <summary>Ours: it must live on a full disk, and its first breach ends the run.</summary>
    public abstract bool IsQuorate { get; }

    protected int FirstPort { get; }

    /// <summary>Where its clients connect, past the proxy.</summary>
    public Address ClientOf(int index) => new("127.0.0.1", FirstPort + index);

    /// <summary>The same through the proxy.</summary>
    public Address ProxiedClientOf(int index) => new("127.0.0.1", FirstPort + Count + index);

    public string DirectoryOf(int index) => Path.Combine(Directory, (index + 1).ToString(CultureInfo.InvariantCulture));

    public string LogOf(int index) => Path.Combine(DirectoryOf(index), "log");

    public string DataOf(int index) => Moved is { } moved && moved.Index == index ? moved.Path : Path.Combine(DirectoryOf(index), "data");

    /// <summary>The member whose data stands elsewhere for a while.</summary>
    public (int Index, string Path)? Moved { get; set; }

    public void Start(int index)
    {
        System.IO.Directory.CreateDirectory(DirectoryOf(index));
        _processes[index]?.Dispose();
        _processes[index] = new MemberProcess(CommandOf(index), LogOf(index));
    }

    public bool IsRunning(int index) => _processes[index] is { Running: true };

    /// <summary>Null while it runs.</summary>
    public int? ExitCodeOf(int index) => _processes[index] is { Running: false } process ? process.ExitCode : null;

    public long Kill(int index) => _processes[index]!.Kill();

    public void WaitForExit(int index) => _processes[index]!.WaitForExit();

    public long Stop(int index) => _processes[index]!.Stop();

    public void Continue(int index) => _processes[index]!.Continue();

    /// <summary>leader, follower or empty. Not to be asked of a stopped one.</summary>
    public string RoleOf(int index)
    {
        if (!IsRunning(index)) return "";
        string answer = FourLetterClient.Send(ClientOf(index), "srvr");
        int at = answer.IndexOf("Mode: ", StringComparison.Ordinal);
        return at < 0 ? "" : answer[(at + 6)..].Split('\n')[0].Trim();
    }

    /// <summary>The end of what it wrote.</summary>
    public string LogTailOf(int index) => File.Exists(LogOf(index)) ? string.Join('\n', File.ReadLines(LogOf(index)).TakeLast(12)) : "";

    public void Dispose()
    {
        foreach (var process in _processes) process?.Dispose();
    }

    protected abstract IReadOnlyList<string> CommandOf(int index);

    protected static string Loopback(int port) => LocalCluster.Loopback(port);

    protected static string IdOf(int index) => (index + 1).ToString(CultureInfo.InvariantCulture);
}
