using System.Collections.Concurrent;
using System.Text;

namespace Quorate.Report;

/// <summary>Stores values in znodes, through one pipelined connection that all clients share. Reads are local to the server.</summary>
internal sealed class ZooKeeperStore : IValueStore
{
    private static readonly byte[][] s_paths = [.. Enumerable.Range(0, StoreLoad.Keys).Select(key => Encoding.UTF8.GetBytes($"/key{key}"))];
    private readonly ConcurrentQueue<TaskCompletionSource> _pending = new();
    private readonly ByteWriter _request = new();
    private readonly BenchConnection _connection;
    private readonly Task _receiving;
    private int _xid;

    public ZooKeeperStore(Address server)
    {
        _connection = BenchConnection.Open(server);
        _receiving = Task.Factory.StartNew(Receive, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public string Name => "ZooKeeper";

    /// <summary>Creates the znodes, which a write requires.</summary>
    public static async Task PrepareAsync(Address server)
    {
        await using var store = new ZooKeeperStore(server);
        await Task.WhenAll(s_paths.Select(path => store.SendAsync((w, xid) => RawRequests.CreateNode(w, xid, path, StoreLoad.Value))));
    }

    public Task SetAsync(int client, int key) => SendAsync((w, xid) => RawRequests.Set(w, xid, s_paths[key], StoreLoad.Value));

    public Task GetAsync(int client, int key) => SendAsync((w, xid) => RawRequests.Get(w, xid, s_paths[key]));

    public async ValueTask DisposeAsync()
    {
        _connection.Socket.Shutdown(System.Net.Sockets.SocketShutdown.Both);
        await _receiving;
        _connection.Dispose();
    }

    private Task SendAsync(Action<ByteWriter, int> write)
    {
        var reply = new TaskCompletionSource();
        lock (_request)
        {
            _request.Clear();
            write(_request, ++_xid);
            _pending.Enqueue(reply);
            _connection.Socket.Send(_request.Written);
        }
        return reply.Task;
    }

    private void Receive()
    {
        byte[] buffer = new byte[64 * 1024];
        var unread = new ByteWriter();
        try
        {
            for (int count; (count = _connection.Socket.Receive(buffer)) > 0; )
            {
                unread.Bytes(buffer.AsSpan(0, count));
                unread.Consume(CompleteAll(unread.Written));
            }
        }
        finally
        {
            while (_pending.TryDequeue(out var reply))
                reply.SetException(new IOException("ZooKeeper closed the connection"));
        }
    }

    /// <summary>Completes a request for each whole reply, and returns the number of bytes that it has used.</summary>
    private int CompleteAll(ReadOnlySpan<byte> bytes)
    {
        int used = 0;
        for (int length; (length = RawRequests.FrameLength(bytes[used..])) > 0 && _pending.TryDequeue(out var reply); used += length)
        {
            if (ReplyHeader.Read(bytes[used..]).Error is not 0 and var error)
                reply.SetException(new IOException($"a request returned ZooKeeper error {error}"));
            else
                reply.SetResult();
        }
        return used;
    }
}
