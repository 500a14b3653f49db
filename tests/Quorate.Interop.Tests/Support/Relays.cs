using System.Net;
using System.Net.Sockets;

namespace Quorate.Interop.Tests.Support;

/// <summary>
/// Relays the connections between members, so that a test can cut them. While a direction is cut, its data and the end of its connections
/// are delayed, as TCP retransmission would delay them.
/// </summary>
internal sealed class Relays : IDisposable
{
    /// <summary>The offset of the sender's ID in its first frame, after the length, checksum, kind, QRM1, format and cluster ID.</summary>
    private const int IdAt = 8 + 1 + 4 + 2 + 8;

    private readonly ClusterMember[] _members;
    private readonly TcpListener[] _listeners;
    private readonly TaskCompletionSource?[,] _cuts;
    private readonly CancellationTokenSource _disposed = new();

    /// <param name="ensemble">A cluster that has not been started.</param>
    public Relays(ProcessCluster ensemble)
    {
        _members = [.. ensemble.Members];
        _cuts = new TaskCompletionSource?[_members.Length + 1, _members.Length + 1];
        _listeners = [.. _members.Select(_ => new TcpListener(IPAddress.Loopback, Ports.Free()))];
        for (int i = 0; i < _members.Length; i++)
        {
            _listeners[i].Start();
            _members[i].AdvertisedPeerPort = ((IPEndPoint)_listeners[i].LocalEndpoint).Port;
            _ = AcceptAsync(_listeners[i], _members[i]);
        }
    }

    /// <summary>Blocks all data from one member to another until <see cref="Heal"/> is called.</summary>
    public void Cut(int from, int to)
    {
        lock (_cuts)
            _cuts[from, to] ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public void Heal()
    {
        lock (_cuts)
        {
            foreach (var cut in _cuts)
                cut?.TrySetResult();
            Array.Clear(_cuts);
        }
    }

    public void Dispose()
    {
        _disposed.Cancel();
        foreach (var listener in _listeners)
            listener.Dispose();
        Heal();
        _disposed.Dispose();
    }

    private async Task AcceptAsync(TcpListener listener, ClusterMember to)
    {
        while (!_disposed.IsCancellationRequested)
        {
            try
            {
                _ = RelayAsync(await listener.AcceptSocketAsync(_disposed.Token), to);
            }
            catch (Exception ended) when (ended is OperationCanceledException or ObjectDisposedException or SocketException)
            {
                return;
            }
        }
    }

    private async Task RelayAsync(Socket source, ClusterMember to)
    {
        using var target = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var _ = source;
        source.NoDelay = true;
        try
        {
            byte[] greeting = new byte[IdAt + 1];
            for (int n = 0; n < greeting.Length; )
            {
                int read = await source.ReceiveAsync(greeting.AsMemory(n), _disposed.Token);
                if (read == 0)
                    return;
                n += read;
            }
            int from = greeting[IdAt];
            if (!greeting.AsSpan(9, 4).SequenceEqual("QRM1"u8) || from > _members.Length)
                return; // not a member of this cluster
            await PassAsync(from, to.Id);
            await target.ConnectAsync(IPAddress.Loopback, to.PeerPort, _disposed.Token);
            await target.SendAsync(greeting, _disposed.Token);
            await Task.WhenAny(CopyAsync(source, target, from, to.Id), CopyAsync(target, source, to.Id, from));
        }
        catch (Exception ended) when (ended is OperationCanceledException or SocketException)
        {
            // Both members notice the failure, because their connections close.
        }
    }

    private async Task CopyAsync(Socket source, Socket target, int from, int to)
    {
        byte[] buffer = new byte[65536];
        int n;
        do
        {
            n = await source.ReceiveAsync(buffer, _disposed.Token);
            await PassAsync(from, to);
            for (int sent = 0; sent < n; )
                sent += await target.SendAsync(buffer.AsMemory(sent, n - sent), _disposed.Token);
        } while (n > 0);
    }

    /// <summary>Waits while this direction is cut.</summary>
    private async Task PassAsync(int from, int to)
    {
        Task? cut;
        lock (_cuts)
            cut = _cuts[from, to]?.Task;
        if (cut is not null)
            await cut;
    }
}
