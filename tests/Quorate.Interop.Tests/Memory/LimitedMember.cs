using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Quorate.Interop.Tests.Memory;

/// <summary>One real member with a limited heap, and its HTTP port.</summary>
internal sealed class LimitedMember : IDisposable
{
    private readonly ProcessCluster _ensemble;
    private readonly List<Socket> _sockets = [];

    public LimitedMember(long heapMebibytes, params string[] settings)
    {
        _ensemble = ProcessCluster.Start(1, new ClusterOptions { HeapLimit = heapMebibytes << 20, Settings = settings });
        Process = _ensemble[0];
        Http = new HttpClient { BaseAddress = new Uri($"http://{Process.HttpAddress}"), Timeout = TimeSpan.FromSeconds(60) };
        Wait.Until(() => Process.ReadyLine is not null, "the member is ready");
    }

    public ClusterMember Process { get; }
    public HttpClient Http { get; }
    public string Log => Process.Process.Output + Process.Process.Error;

    /// <summary>Sends a request on a new connection, as a probe does.</summary>
    public (HttpStatusCode Code, string Text) Ask(HttpMethod method, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : new StringContent(body) };
        request.Headers.ConnectionClose = true;
        using var response = Http.Send(request);
        using var reader = new StreamReader(response.Content.ReadAsStream());
        return (response.StatusCode, reader.ReadToEnd());
    }

    public double Metric(string name) =>
        double.Parse(
            Ask(HttpMethod.Get, "/metrics")
                .Text.Split('\n')
                .Single(line => line.StartsWith(name + "{", StringComparison.Ordinal))
                .Split(' ')[^1],
            CultureInfo.InvariantCulture
        );

    /// <summary>Opens a connection to the HTTP port, sends a request without waiting, and leaves it open.</summary>
    public Socket Send(string request, string headers = "", string body = "")
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = 60_000, SendTimeout = 60_000 };
        _sockets.Add(socket);
        socket.Connect(IPAddress.Loopback, Process.HttpPort);
        socket.Send(Encoding.Latin1.GetBytes($"{request} HTTP/1.1\r\nHost: 127.0.0.1\r\n{headers}\r\n{body}"));
        return socket;
    }

    /// <summary>Opens an event stream and reads only up to its first event. Returns false if that asks the client to retry.</summary>
    public bool TryWatch(string map)
    {
        using var stream = new NetworkStream(Send("GET /api/maps/" + map, "Accept: text/event-stream\r\n"), ownsSocket: false);
        using var reader = new StreamReader(stream);
        while (reader.ReadLine() is { } line)
            if (line.StartsWith("event: ", StringComparison.Ordinal))
                return line != "event: unavailable";
        throw new EndOfStreamException("the stream ended before its first event");
    }

    /// <summary>Reads the status code of the response, and nothing after it.</summary>
    public static int StatusOf(Socket socket)
    {
        using var stream = new NetworkStream(socket, ownsSocket: false);
        byte[] head = new byte["HTTP/1.1 200".Length];
        stream.ReadExactly(head);
        return int.Parse(head.AsSpan(^3), CultureInfo.InvariantCulture);
    }

    /// <summary>Runs a command of the client against this member.</summary>
    public (int Code, string Text) Run(params string[] words)
    {
        var (code, output, error) = TestedCommand.Run([.. words, "--servers", Process.Address]);
        return (code, output + error);
    }

    public void Dispose()
    {
        foreach (var socket in _sockets)
            socket.Dispose();
        Http.Dispose();
        _ensemble.Dispose();
    }
}
