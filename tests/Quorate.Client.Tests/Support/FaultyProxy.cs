using System.Net;
using System.Net.Sockets;

namespace Quorate.Client.Tests.Support;

/// <summary>Forwards connections to a member, and can cut them at any byte.</summary>
internal sealed class FaultyProxy : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly IPEndPoint _member;
    private readonly List<Socket> _open = [];
    private readonly Task _accepting;

    public FaultyProxy(string member)
    {
        _member = IPEndPoint.Parse(member);
        _listener.Start();
        _accepting = AcceptAsync();
    }

    /// <summary>
    /// Gets the proxy's address, with 127.0.0.1 in another notation. A client that connects through it does not learn the loopback address
    /// that the member advertises, so it cannot bypass the proxy.
    /// </summary>
    public string Address => $"0x7f.0.0.1:{((IPEndPoint)_listener.LocalEndpoint).Port}";

    public int Cuts { get; private set; }

    /// <summary>Gets or sets whether the proxy accepts new connections.</summary>
    public bool IsOpen { get; set; } = true;

    /// <summary>Gets or sets whether the member's bytes are dropped, as by a member that hangs.</summary>
    public bool DropsAnswers { get; set; }

    public void Cut()
    {
        lock (_open)
        {
            if (_open.Count > 0)
                Cuts++;
            foreach (var socket in _open)
                socket.Close(0);
            _open.Clear();
        }
    }

    /// <summary>Waits until a client is connected, and cuts the connection.</summary>
    public Task CutAgainAsync()
    {
        int before = Cuts;
        return Wait.UntilAsync(() =>
        {
            Cut();
            return Cuts > before;
        });
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Stop();
        Cut();
        await _accepting;
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            Socket client;
            try
            {
                client = await _listener.AcceptSocketAsync();
            }
            catch (Exception stopped) when (stopped is SocketException or InvalidOperationException)
            {
                return; // the listener was stopped during or before this call
            }
            if (!IsOpen)
            {
                client.Close(0);
                continue;
            }
            var member = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            client.NoDelay = true;
            await member.ConnectAsync(_member);
            lock (_open)
                _open.AddRange([client, member]);
            _ = Task.WhenAll(PassAsync(client, member, isAnswer: false), PassAsync(member, client, isAnswer: true));
        }
    }

    private async Task PassAsync(Socket from, Socket to, bool isAnswer)
    {
        byte[] buffer = new byte[32 * 1024];
        try
        {
            while (await from.ReceiveAsync(buffer) is > 0 and var count)
                for (int sent = 0; sent < count && !(isAnswer && DropsAnswers); )
                    sent += await to.SendAsync(buffer.AsMemory(sent, count - sent));
        }
        catch (Exception cut) when (cut is SocketException or ObjectDisposedException)
        {
            // The test has cut the connection.
        }
        from.Close(0);
        to.Close(0);
    }
}
