using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Quorate.Wire;

namespace Quorate.Client.Tests.Groups;

/// <summary>
/// Simulates a cluster with partition groups in front of a real member. It answers the root's group queries itself, and forwards each
/// partition's connection to the member's default group in a separate session.
/// </summary>
internal sealed class FakeGroups : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly IPEndPoint _member;
    private readonly ConcurrentDictionary<int, HandshakeResult> _refused = [];
    private readonly ConcurrentDictionary<Socket, int> _open = [];
    private readonly Task _accepting;
    private volatile IReadOnlyList<GroupRow> _groups = [];
    private volatile string _clusterId = "";
    private int _groupQueries,
        _droppedAnswers;

    public FakeGroups(string member)
    {
        _member = IPEndPoint.Parse(member);
        _listener.Start();
        _accepting = AcceptAsync();
    }

    /// <summary>Gets the address, with 127.0.0.1 in another notation, so that clients do not learn the member's own address.</summary>
    public string Address => $"0x7f.0.0.1:{((IPEndPoint)_listener.LocalEndpoint).Port}";

    /// <summary>Gets the partition of each connection that a client has opened.</summary>
    public ConcurrentQueue<int> RequestedPartitions { get; } = [];

    /// <summary>Gets the number of group queries.</summary>
    public int GroupQueries => Volatile.Read(ref _groupQueries);

    /// <summary>Gets or sets the storage of the groups that are set afterwards.</summary>
    public string Storage { get; set; } = GroupRow.Disk;

    /// <summary>Gets or sets whether responses from partitions are dropped. Commands are still forwarded.</summary>
    public bool DropsAnswers { get; set; }

    /// <summary>Gets the number of answers to commands that were dropped.</summary>
    public int DroppedAnswers => Volatile.Read(ref _droppedAnswers);

    /// <summary>Gets or sets whether group queries remain unanswered.</summary>
    public bool IsSilent { get; set; }

    public QuorateClient Connect(double seconds = 10, string more = "") =>
        QuorateClient.Create(
            new QuorateClientOptions { ConnectionString = Address + more, SessionTimeout = TimeSpan.FromSeconds(seconds) }
        );

    /// <summary>Sets the only group. Without partitions, the group is still being created.</summary>
    public void Put(string name, params int[] partitions)
    {
        var formed = new ClusterConfiguration([new ConfiguredMember(new ReplicaId(1), 7, true, "a:1")]);
        _groups =
        [
            new GroupRow
            {
                Name = name,
                State = partitions.Length > 0 ? GroupState.Listed : GroupState.Wanted,
                Protocol = "raft",
                Epoch = 1,
                Storage = Storage,
                PartitionCount = Math.Max(partitions.Length, 1),
                Replicas = 1,
                Trouble = partitions.Length > 0 ? "" : "a member is away",
                Partitions = [.. partitions.Select(p => new GroupPartition(p, formed, [1]))],
            },
        ];
    }

    /// <summary>Marks a partition of the in-memory group as lost. It will restart with another number.</summary>
    public void Lose(int partition) =>
        _groups = [
            .. _groups.Select(g =>
                g with
                {
                    Storage = GroupRow.Memory,
                    Partitions = [.. g.Partitions.Select(p => p.Number == partition ? p with { State = GroupState.Leaving } : p)],
                }
            ),
        ];

    public void Refuse(int partition, HandshakeResult verdict)
    {
        _refused[partition] = verdict;
        foreach (var (socket, at) in _open)
            if (at == partition)
                socket.Close(0);
    }

    /// <summary>Deletes the group and its partitions.</summary>
    public void Delete()
    {
        var deleted = _groups.SelectMany(g => g.Partitions).ToArray();
        _groups = [];
        foreach (var partition in deleted)
            Refuse(partition.Number, HandshakeResult.Deleted);
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Stop();
        foreach (var socket in _open.Keys)
            socket.Close(0);
        await _accepting;
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            Socket client;
            try
            {
                client = await _listener.AcceptLiveAsync();
            }
            catch (Exception stopped) when (stopped is SocketException or InvalidOperationException)
            {
                return; // the listener was stopped during or before this call
            }
            client.NoDelay = true;
            _ = ServeAsync(client);
        }
    }

    private async Task ServeAsync(Socket client)
    {
        using var member = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            byte[] magic = await ReadAsync(client, 4);
            if (magic.AsSpan().SequenceEqual(TypedFrames.MultiplexMagic))
                return;
            int partition = magic.AsSpan().SequenceEqual(TypedFrames.PartitionMagic) ? BitConverter.ToInt32(await ReadAsync(client, 4)) : 0;
            _open[client] = partition;
            if (partition > 0)
                RequestedPartitions.Enqueue(partition);
            if (_refused.TryGetValue(partition, out var verdict))
            {
                await ReadFrameAsync(client); // Hello
                await client.SendAsync(Frame(MemberFrame.Welcome, w =>
                    {
                        w.Byte((byte)verdict);
                        w.Text("");
                        w.Text(_clusterId); // the client does not accept a refusal from a member of an unknown cluster
                    }));
                return;
            }
            await member.ConnectAsync(_member);
            await member.SendAsync(TypedFrames.Magic.ToArray());
            var sendLock = new SemaphoreSlim(1);
            await Task.WhenAny(ForwardRequestsAsync(client, member, sendLock), ForwardResponsesAsync(client, member, sendLock, partition));
        }
        catch (Exception cut) when (cut is SocketException or ObjectDisposedException or EndOfStreamException)
        {
            // The client or the member has disconnected, or the test has cut the connection.
        }
        finally
        {
            _open.TryRemove(client, out _);
            client.Dispose();
        }
    }

    private async Task ForwardRequestsAsync(Socket client, Socket member, SemaphoreSlim sendLock)
    {
        while (true)
        {
            byte[] frame = await ReadFrameAsync(client);
            if (IsAboutGroups(frame, out long id, out string group))
                await AnswerGroupQueryAsync(client, sendLock, id, group);
            else
                await member.SendAsync(frame);
        }
    }

    private async Task AnswerGroupQueryAsync(Socket client, SemaphoreSlim sendLock, long id, string group)
    {
        Interlocked.Increment(ref _groupQueries);
        if (IsSilent)
            return;
        GroupRow[] found = [.. _groups.Where(g => group.Length == 0 || g.Name.Equals(group, StringComparison.OrdinalIgnoreCase))];
        await SendAsync(client, sendLock, Frame(MemberFrame.Reply, w =>
            {
                w.Int64(id);
                w.Int64(0);
                w.Byte((byte)AnswerCode.Done);
                w.Int32(found.Length);
                foreach (var one in found)
                    w.Sized(one.Encode());
            }));
    }

    private async Task ForwardResponsesAsync(Socket client, Socket member, SemaphoreSlim sendLock, int partition)
    {
        while (true)
        {
            byte[] frame = await ReadFrameAsync(member);
            if ((MemberFrame)frame[4] == MemberFrame.Welcome && frame[5] == 0) // without the member id, the client does not multiplex
                frame = [.. BitConverter.GetBytes(frame.Length - 10), .. frame[4..^6]];
            if ((MemberFrame)frame[4] == MemberFrame.Welcome)
                _clusterId = System.Text.Encoding.ASCII.GetString(frame[^16..]);
            if (partition == 0 || !DropsAnswers)
                await SendAsync(client, sendLock, frame);
            else if ((MemberFrame)frame[4] == MemberFrame.Answer)
                Interlocked.Increment(ref _droppedAnswers);
        }
    }

    private static async Task SendAsync(Socket client, SemaphoreSlim sendLock, byte[] frame)
    {
        await sendLock.WaitAsync();
        for (int sent = 0; sent < frame.Length; )
            sent += await client.SendAsync(frame.AsMemory(sent));
        sendLock.Release();
    }

    private static bool IsAboutGroups(byte[] frame, out long id, out string group)
    {
        var r = new ByteReader(frame.AsSpan(4));
        bool asks = (ClientFrame)r.Byte() == ClientFrame.Ask;
        id = r.Int64();
        r.Int64();
        r.Bool();
        bool isGroups = asks && (PrimitiveKind)r.Byte() == PrimitiveKind.Groups;
        r.Sized();
        r.Byte();
        group = isGroups ? r.Text() : "";
        return isGroups && r.Ok;
    }

    private static byte[] Frame(MemberFrame kind, Action<ByteWriter> fields)
    {
        var w = new ByteWriter();
        int start = TypedFrames.Begin(w, (byte)kind);
        fields(w);
        TypedFrames.End(w, start);
        return w.Written.ToArray();
    }

    private static async Task<byte[]> ReadFrameAsync(Socket from)
    {
        byte[] length = await ReadAsync(from, 4);
        return [.. length, .. await ReadAsync(from, BitConverter.ToInt32(length))];
    }

    private static async Task<byte[]> ReadAsync(Socket from, int count)
    {
        byte[] bytes = new byte[count];
        for (int read = 0; read < count; )
        {
            int more = await from.ReceiveAsync(bytes.AsMemory(read));
            if (more == 0)
                throw new EndOfStreamException();
            read += more;
        }
        return bytes;
    }
}
