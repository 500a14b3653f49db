using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Quorate.TestKit;

/// <summary>Makes a .NET process on Linux misbehave. Start any program that is not compiled with Native AOT with <see cref="Environment"/>.</summary>
public sealed partial class MisbehavingHost : IDisposable
{
    private const int HeapBytes = 256 * 1024 * 1024;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Thread _signaler;
    private NetworkStream? _control;
    private int _pid;
    private volatile Misbehavior _current;
    private volatile bool _isDisposed;

    public MisbehavingHost()
    {
        _listener.Start();
        _signaler = new Thread(SendSignals) { IsBackground = true };
        _signaler.Start();
    }

    /// <summary>
    /// Gets whether the runtime recompiles methods on a thread of its own, as in production. The runtime aborts any program if that thread
    /// cannot restart under <see cref="Misbehavior.NoDescriptors"/>, or cannot allocate under <see cref="Misbehavior.NoMemory"/>.
    /// </summary>
    public bool HasCompilerThread { get; init; }

    /// <summary>Gets the variables for one process. They also give it two processors and a heap of 256 MiB.</summary>
    public IReadOnlyList<(string Name, string Value)> Environment =>
        [
            ("DOTNET_STARTUP_HOOKS", typeof(StartupHook).Assembly.Location),
            ("DOTNET_GCHeapHardLimit", $"{HeapBytes:x}"),
            ("DOTNET_PROCESSOR_COUNT", "2"),
            ("DOTNET_TieredCompilation", HasCompilerThread ? "1" : "0"),
            (StartupHook.PortVariable, $"{((IPEndPoint)_listener.LocalEndpoint).Port}"),
        ];

    /// <summary>Replaces the current misbehaviors, and returns when the new ones are in effect.</summary>
    public async Task SetAsync(Misbehavior misbehavior)
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        if (_control is null)
        {
            _control = new NetworkStream(await _listener.AcceptSocketAsync(timeout.Token), ownsSocket: true);
            byte[] pid = new byte[sizeof(int)];
            await _control.ReadExactlyAsync(pid, timeout.Token);
            _pid = BitConverter.ToInt32(pid);
        }
        byte[] command = BitConverter.GetBytes((int)misbehavior);
        await _control.WriteAsync(command, timeout.Token);
        await _control.ReadExactlyAsync(command, timeout.Token);
        _current = misbehavior;
    }

    public void Dispose()
    {
        _isDisposed = true;
        _signaler.Join();
        _control?.Dispose();
        _listener.Dispose();
    }

    private void SendSignals()
    {
        for (; !_isDisposed; Thread.Sleep(40))
        {
            if (_current.HasFlag(Misbehavior.Signals))
                foreach (int thread in Threads())
                    _ = tgkill(_pid, thread, ProcessResources.SigProf);
            if (!_current.HasFlag(Misbehavior.Throttling))
                continue;
            _ = tgkill(_pid, _pid, ChildProcess.SigStop);
            Thread.Sleep(160);
            _ = tgkill(_pid, _pid, ChildProcess.SigCont);
        }
    }

    private int[] Threads()
    {
        try
        {
            return [.. Directory.GetDirectories($"/proc/{_pid}/task").Select(static path => int.Parse(Path.GetFileName(path)))];
        }
        catch (IOException)
        {
            return []; // the process has exited
        }
    }

    [LibraryImport("libc")]
    private static partial int tgkill(int process, int thread, int signal);
}
