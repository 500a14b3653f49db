using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Quorate.TestKit;

/// <summary>A Quorate or ZooKeeper server that can be killed, paused and restarted with the same data and ports.</summary>
public abstract class ServerProcess(string directory, int id, int port) : IDisposable
{
    private ChildProcess? _process;

    /// <summary>Gets the directory for the server's files. It is removed when the server is disposed.</summary>
    public string Directory { get; } = System.IO.Directory.CreateDirectory(directory).FullName;

    /// <summary>Gets the member ID. The first member has the ID 1.</summary>
    public int Id { get; } = id;

    /// <summary>Gets the client port.</summary>
    public int Port { get; } = port;

    /// <summary>Gets the client address in the form HOST:PORT.</summary>
    public string Address => $"127.0.0.1:{Port}";

    /// <summary>Gets the process of the latest start.</summary>
    public ChildProcess Process => _process ?? throw new InvalidOperationException($"Member {Id} has not been started.");

    /// <summary>Gets a value that indicates whether the process exists, even if it is paused.</summary>
    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Starts the process, but does not wait until it serves clients.</summary>
    public void Start()
    {
        if (IsRunning)
            throw new InvalidOperationException($"Member {Id} is already running.");
        _process?.Dispose();
        _process = Spawn();
    }

    /// <summary>Simulates a crash: sends SIGKILL and waits until the process has exited.</summary>
    public void Kill() => Process.Kill();

    /// <summary>Shuts the server down with SIGTERM, and returns its exit code.</summary>
    public int Stop(double seconds = 10)
    {
        Process.Signal(ChildProcess.SigTerm);
        return Process.WaitForExitCode(seconds);
    }

    /// <summary>Suspends the process with SIGSTOP. Its connections stay open.</summary>
    /// <remarks>The other threads keep serving until one of them has taken the signal, which takes a while on a busy machine.</remarks>
    public void Pause()
    {
        Process.Signal(ChildProcess.SigStop);
        if (OperatingSystem.IsLinux())
            Wait.Until(() => Process.HasExited || File.ReadAllText($"/proc/{Process.Pid}/stat").Split(") ")[^1] is ['T' or 't', ..]);
    }

    /// <summary>Continues a paused process.</summary>
    public void Resume() => Process.Signal(ChildProcess.SigCont);

    /// <summary>Kills the process if it is running, starts it again, and waits until it serves clients.</summary>
    public void Restart()
    {
        Kill();
        Start();
        WaitUntilServing();
    }

    /// <inheritdoc cref="Restart"/>
    public Task RestartAsync()
    {
        Kill();
        Start();
        return WaitUntilServingAsync();
    }

    /// <summary>Waits until the server serves clients. Fails if its process exits.</summary>
    public void WaitUntilServing(double seconds = Wait.Seconds) => Process.WaitUntil(IsServing, $"member {Id} serves clients", seconds);

    /// <inheritdoc cref="WaitUntilServing"/>
    public Task WaitUntilServingAsync(double seconds = Wait.Seconds) =>
        Process.WaitUntilAsync(IsServing, $"member {Id} serves clients", seconds);

    /// <summary>Waits until the server has applied a transaction, which a follower may do after the client has its response.</summary>
    public void WaitUntilApplied(long zxid) => Process.WaitUntil(() => AppliedZxid() >= zxid, $"member {Id} has applied 0x{zxid:x}");

    /// <summary>Returns the zxid of the last applied transaction, or -1 while the server does not serve clients.</summary>
    public long AppliedZxid() => ValueAfter("Zxid: 0x", FourLetterWord("srvr")) is { } zxid ? Convert.ToInt64(zxid, 16) : -1;

    /// <summary>Returns "leader", "follower" or "standalone", or an empty string while the server does not serve clients.</summary>
    public string Role()
    {
        try
        {
            return ValueAfter("Mode: ", FourLetterWord("srvr", 2)) ?? "";
        }
        catch (SocketException)
        {
            return ""; // The server is down, paused or not listening yet.
        }
    }

    /// <summary>Sends a command such as <c>mntr</c> on a new connection, and returns the whole response.</summary>
    public string FourLetterWord(string word, double seconds = 30)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.ReceiveTimeout = socket.SendTimeout = (int)(seconds * 1000);
        socket.Connect(IPAddress.Loopback, Port);
        socket.Send(Encoding.ASCII.GetBytes(word));
        var response = new MemoryStream();
        byte[] buffer = new byte[16384];
        try
        {
            for (int count; (count = socket.Receive(buffer)) > 0; )
                response.Write(buffer, 0, count);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionReset)
        {
            // The kernel resets a connection that the server closes with unread input. The data before the reset is the response.
        }
        return Encoding.UTF8.GetString(response.ToArray());
    }

    /// <summary>Returns the end of the output since the latest start, for a failure message.</summary>
    public string Output() => _process?.Tail() ?? "";

    /// <summary>Kills the process and removes <see cref="Directory"/>.</summary>
    public void Dispose()
    {
        if (_process is { } process)
        {
            _process = null;
            process.Kill();
            process.Dispose();
        }
        Scratch.Remove(Directory);
        GC.SuppressFinalize(this);
    }

    /// <summary>Starts the server's process.</summary>
    protected abstract ChildProcess Spawn();

    protected virtual bool IsServing() => Role().Length > 0;

    private static string? ValueAfter(string label, string text) =>
        text.Split(label, 2) is [_, var rest] ? rest.Split('\n')[0].Trim() : null;
}
