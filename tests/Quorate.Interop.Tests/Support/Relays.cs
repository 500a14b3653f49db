using System.Net;
using System.Net.Sockets;

namespace Quorate.Interop.Tests.Support;

/// <summary>
/// The links between our members: each dials the others here. What one sends another waits while that direction is cut, as the network's
/// own repetition would have it, and the end of a connection does, too.
/// </summary>
internal sealed class Relays : IDisposable
{
    /// <summary>In a member's first frame, behind length, checksum, kind, the word QRM1, the format and the cluster.</summary>
    private const int IdAt = 8 + 1 + 4 + 2 + 8;

    private readonly ClusterMember[] _members;
    private readonly TcpListener[] _listeners;
    private readonly TaskCompletionSource?[,] _cuts;
    private readonly CancellationTokenSource _over = new();

    /// <param name="ensemble">Of ours, not started yet.</param>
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

    /// <summary>Nothing that one sends comes to the other until <see cref="Heal"/>.</summary>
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
        _over.Cancel();
        foreach (var listener in _listeners)
            listener.Dispose();
        Heal();
        _over.Dispose();
    }

    private async Task AcceptAsync(TcpListener listener, ClusterMember to)
    {
        while (!_over.IsCancellationRequested)
        {
            try
            {
                _ = RelayAsync(await listener.AcceptSocketAsync(_over.Token), to);
            }
            catch (Exception ended) when (ended is OperationCanceledException or ObjectDisposedException or SocketException)
            {
                return;
            }
        }
    }

    private async Task RelayAsync(Socket dialler, ClusterMember to)
    {
        using var target = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var _ = dialler;
        dialler.NoDelay = true;
        try
        {
            byte[] greeting = new byte[IdAt + 1];
            for (int n = 0; n < greeting.Length; )
            {
                int read = await dialler.ReceiveAsync(greeting.AsMemory(n), _over.Token);
                if (read == 0)
                    return;
                n += read;
            }
            int from = greeting[IdAt];
            if (!greeting.AsSpan(9, 4).SequenceEqual("QRM1"u8) || from > _members.Length)
                return; // nobody's
            await PassAsync(from, to.Id);
            await target.ConnectAsync(IPAddress.Loopback, to.PeerPort, _over.Token);
            await target.SendAsync(greeting, _over.Token);
            await Task.WhenAny(CopyAsync(dialler, target, from, to.Id), CopyAsync(target, dialler, to.Id, from));
        }
        catch (Exception ended) when (ended is OperationCanceledException or SocketException)
        {
            // Both ends hear of it by the end of their connections.
        }
    }

    private async Task CopyAsync(Socket source, Socket target, int from, int to)
    {
        byte[] buffer = new byte[65536];
        int n;
        do
        {
            n = await source.ReceiveAsync(buffer, _over.Token);
            await PassAsync(from, to);
            for (int sent = 0; sent < n; )
                sent += await target.SendAsync(buffer.AsMemory(sent, n - sent), _over.Token);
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
