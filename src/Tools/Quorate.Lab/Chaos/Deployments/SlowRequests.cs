using System.Net.Sockets;
using System.Text;
using Quorate.Commands;

namespace Quorate.Lab.Chaos.Deployments;

/// <summary>Keeps two HTTP requests open at an instance: the long poll of an idle worker, and an upload whose body never arrives.</summary>
internal sealed class SlowRequests(string host, int port) : IDisposable
{
    private const int TimeoutMillis = 60_000;

    private readonly TcpClient _poll = new() { ReceiveTimeout = TimeoutMillis };
    private readonly TcpClient _upload = new() { ReceiveTimeout = TimeoutMillis };

    /// <summary>Sends the requests, and waits until the instance reads the upload.</summary>
    public void Open()
    {
        // An instance's first request loads code and connects a client, so the stop could otherwise come before the poll waits.
        using var first = new TcpClient { ReceiveTimeout = TimeoutMillis };
        Send(first, "POST /api/queues/idle/take", "Content-Length: 0");
        Expect(first, 204, "the first request");
        Send(_poll, "POST /api/queues/idle/take?wait=60s", "Content-Length: 0");
        Send(_upload, "PUT /api/maps/uploads/slow", "Content-Length: 1000\r\nExpect: 100-continue");
        Expect(_upload, 100, "the upload");
    }

    /// <exception cref="CommandException">The stop of the instance has not ended the long poll with a response.</exception>
    public void CheckEnded() => Expect(_poll, 503, "the long poll");

    public void Dispose()
    {
        _poll.Dispose();
        _upload.Dispose();
    }

    private void Send(TcpClient client, string request, string headers)
    {
        client.Connect(host, port);
        client.GetStream().Write(Encoding.ASCII.GetBytes($"{request} HTTP/1.1\r\nHost: {host}\r\n{headers}\r\n\r\n"));
    }

    private void Expect(TcpClient client, int status, string request)
    {
        string response;
        try
        {
            using var reader = new StreamReader(client.GetStream(), leaveOpen: true);
            response = reader.ReadLine() ?? "the connection was closed";
        }
        catch (IOException failure)
        {
            response = failure.Message;
        }
        if (!response.StartsWith($"HTTP/1.1 {status} ", StringComparison.Ordinal))
            throw new CommandException($"{host} did not answer {request} with {status}: {response}", 1);
    }
}
