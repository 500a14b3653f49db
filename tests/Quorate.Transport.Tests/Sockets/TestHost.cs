using System.Net.Sockets;
using Quorate.Transport.Sockets;

namespace Quorate.Transport.Tests.Sockets;

/// <summary>Records the event log. It is thread-safe.</summary>
internal sealed class RecordingEventLog : IEventLog
{
    private readonly List<string> _lines = [];

    public string[] Lines
    {
        get
        {
            lock (_lines)
                return [.. _lines];
        }
    }

    /// <summary>Gets the lines without the reports of slow turns, which depend on the load of the machine.</summary>
    public string[] LinesExceptStalls => [.. Lines.Where(static line => !line.Contains("event loop stalled", StringComparison.Ordinal))];

    public void Log(LogEvent kind, Severity level, string text)
    {
        lock (_lines)
            _lines.Add(text);
    }
}

/// <summary>An <see cref="IPollable"/> that calls a delegate.</summary>
internal sealed class DelegatePollable : IPollable
{
    public Func<Instant, long> OnPoll { get; set; } = _ => Instant.Never;

    public void BeginTurn(Instant now) { }

    public long Poll(Instant now) => OnPoll(now);
}

/// <summary>A connection owner that calls delegates.</summary>
internal sealed class DelegateOwner : IConnectionOwner
{
    public Action<Connection> Connected { get; set; } = _ => { };
    public Func<Connection, byte[], int> Bytes { get; set; } = (_, bytes) => bytes.Length;
    public Action<Connection, CloseReason> Closed { get; set; } = (_, _) => { };

    public void OnConnected(Connection connection) => Connected(connection);

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes) => Bytes(connection, bytes.ToArray());

    public void OnClosed(Connection connection, CloseReason reason) => Closed(connection, reason);

    /// <summary>Creates an owner that sends back all bytes that it receives.</summary>
    public static DelegateOwner Echo() =>
        new()
        {
            Bytes = (connection, bytes) =>
            {
                connection.Output.Bytes(bytes);
                connection.Flush();
                return bytes.Length;
            },
        };
}

/// <summary>An event loop on a real network. Disposing it stops the loop, and checks that the loop did not fail.</summary>
internal sealed class TestHost : IDisposable
{
    public TestHost(string kind)
    {
        Network = kind == "epoll" ? new EpollNetwork(EventLog) : new ManagedNetwork(EventLog);
        Loop = new EventLoop(Network, Pollable, EventLog);
    }

    public RecordingEventLog EventLog { get; } = new();
    public DelegatePollable Pollable { get; } = new();
    public SocketNetwork Network { get; }
    public EventLoop Loop { get; }

    /// <summary>Gets the network implementations that this operating system supports.</summary>
    public static TheoryData<string> Kinds => OperatingSystem.IsLinux() ? ["epoll", "managed"] : ["managed"];

    /// <summary>Gets the implementation that a member uses on this operating system.</summary>
    public static string DefaultKind => OperatingSystem.IsLinux() ? "epoll" : "managed";

    /// <summary>Runs a function on the event loop, and waits for its result.</summary>
    public T Invoke<T>(Func<T> function)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Loop.Post(() =>
        {
            try
            {
                result.SetResult(function());
            }
            catch (Exception failed)
            {
                result.SetException(failed);
            }
        });
        return result.Task.WaitAsync(Wait.Timeout).GetAwaiter().GetResult();
    }

    public string Listen(Func<Connection, IConnectionOwner?> accept) => Invoke(() => Network.Listen("127.0.0.1:0", accept));

    public static Socket Connect(string address)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            ReceiveTimeout = (int)Wait.Timeout.TotalMilliseconds,
            SendTimeout = (int)Wait.Timeout.TotalMilliseconds,
        };
        socket.Connect(System.Net.IPEndPoint.Parse(address));
        return socket;
    }

    public static byte[] ReadAll(Socket socket, int count)
    {
        var bytes = new byte[count];
        int at = 0;
        while (at < count)
        {
            int read = socket.Receive(bytes.AsSpan(at));
            if (read == 0)
                break;
            at += read;
        }
        return bytes[..at];
    }

    public void Dispose()
    {
        Loop.Dispose();
        Assert.Null(Loop.Failure);
    }
}
