using System.Net;
using System.Net.Sockets;

namespace Quorate.Integrations.Tests.Services;

/// <summary>A port that answers probes and counts them. A closed one stays bound, so that no other program can take it.</summary>
internal sealed class ProbedPort : IDisposable
{
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private int _probes;

    public ProbedPort(bool isOpen = true)
    {
        _socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Url = $"http://{_socket.LocalEndPoint}";
        if (!isOpen)
            return;
        _socket.Listen();
        _ = Task.Run(AcceptAsync); // the task ends with an exception when the socket is disposed
    }

    public string Url { get; }

    public int Probes => Volatile.Read(ref _probes);

    public Task WaitForProbesAsync(int count)
    {
        int expected = Probes + count;
        return Wait.UntilAsync(() => Probes >= expected);
    }

    public void Dispose() => _socket.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
        {
            using var connection = await _socket.AcceptAsync();
            Interlocked.Increment(ref _probes);
        }
    }
}
