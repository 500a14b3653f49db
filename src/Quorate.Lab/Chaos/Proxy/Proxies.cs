using System.Globalization;
using Quorate.Transport.Sockets;

namespace Quorate.Lab.Chaos.Proxy;

/// <summary>A listening port of the proxy and the member that it forwards to.</summary>
/// <param name="Port">Where it listens on loopback.</param>
/// <param name="From">The place of those who dial: 0 clients, 1.. a member; -1: their first bytes say so.</param>
/// <param name="To">The member that it leads to.</param>
/// <param name="Target">That member's own port.</param>
/// <param name="DialsMillis">How long the proxy dials a target that does not listen yet. Without it "refused" reaches the dialler as a connection that stands and ends, and who waits for the one but not for the other is slower than without a proxy.</param>
internal sealed record Route(int Port, int From, int To, int Target, int DialsMillis = 0);

/// <summary>
/// A loopback proxy for all peer and client connections, which can cut, delay or stall each direction. It runs on its own event loop and
/// uses the sockets of Quorate.Transport.
/// </summary>
internal sealed class Proxies : IPollable, IEventLog, IDisposable
{
    private readonly List<Pipe> _pipes = [];
    private readonly EventLoop _eventLoop;
    private readonly Func<ReadOnlySpan<byte>, int>? _identifyCaller;

    public Proxies(int members, IReadOnlyList<Route> routes, Func<ReadOnlySpan<byte>, int>? whoDials)
    {
        Links = new LinkTable(members);
        _identifyCaller = whoDials;
        var network = SocketNetwork.ForThisPlatform(this);
        Network = network;
        foreach (var route in routes) network.Listen(Text(route.Port), down => Accept(route, down));
        _eventLoop = new EventLoop(network, this, this, "proxies");
        _eventLoop.Start();
    }

    public INetwork Network { get; }

    public LinkTable Links { get; }

    public long Now { get; private set; }

    /// <summary>What ended it, when something did.</summary>
    public Exception? Failure => _eventLoop.Failure;

    /// <summary>From any thread: at the beginning of the next turn.</summary>
    public void Post(Action<LinkTable> change) => _eventLoop.Post(() => change(Links));

    /// <summary>Cuts what stands between two places, both ways; a member's place against 0: all of its clients.</summary>
    public void Cut(int one, int other) => _eventLoop.Post(() =>
    {
        foreach (var pipe in _pipes)
            if ((pipe.From == one && pipe.To == other) || (pipe.From == other && pipe.To == one)) pipe.Cut();
    });

    public void BeginTurn(Instant now) => Now = now.Micros;

    public long Poll(Instant now)
    {
        long wake = Instant.Never;
        for (int i = _pipes.Count - 1; i >= 0; i--)
        {
            wake = Math.Min(wake, _pipes[i].Poll(now.Micros));
            if (_pipes[i].Gone) _pipes.RemoveAt(i);
        }
        return wake;
    }

    public void Log(LogEvent kind, int level, string text)
    {
        if (level >= 3) Console.Error.WriteLine("proxies: " + text);
    }

    public void Dispose() => _eventLoop.Dispose();

    private Pipe Accept(Route route, Connection down)
    {
        var pipe = new Pipe(this, down, route.From, route.To, Text(route.Target), Now + route.DialsMillis * Instant.MicrosPerMilli, _identifyCaller);
        _pipes.Add(pipe);
        return pipe;
    }

    private static string Text(int port) => "127.0.0.1:" + port.ToString(CultureInfo.InvariantCulture);
}
