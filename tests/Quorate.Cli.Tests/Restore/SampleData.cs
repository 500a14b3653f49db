using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Quorate.Client;
using Quorate.Shell;
using Quorate.Wire;
using Quorate.ZooKeeper;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Writes and checks data in every kind of group. The checked-in backup holds exactly this data.</summary>
internal static class SampleData
{
    public const int Entries = 10;
    private const int NodeExists = -110;

    private static readonly Dictionary<string, QuorateGroupOptions> s_groups = new()
    {
        ["disk"] = new() { Partitions = 1, Protocol = "zab" },
        ["mapped"] = new()
        {
            Partitions = 1,
            Storage = "mapped",
            Protocol = "multi-paxos",
        },
        ["memory"] = new() { Partitions = 1, Storage = "memory" },
        ["primary"] = new() { Partitions = 1, Protocol = "primary-backup" },
        ["cache"] = new()
        {
            Partitions = 1,
            Protocol = "primary-backup",
            Storage = "memory",
        },
        ["keyed"] = new() { Partitions = 2, PartitionBy = QuoratePartitionBy.Key },
    };

    /// <summary>Gets the path of a backup in the first format. Every later release must restore it, so never replace the file.</summary>
    public static string FirstFormat { get; } = Path.Join(AppContext.BaseDirectory, "Restore", "format-1.qbak");

    /// <summary>Creates an empty cluster whose members have the sample's custom primitive, and short sessions.</summary>
    public static EmbeddedCluster CreateCluster() =>
        new()
        {
            Configure = static options => (options.MinSessionTimeout, options.MaxSessionTimeout) = (2_000, 2_000),
            BeforeStart = static member => member.AddPrimitive("once", new Once()),
        };

    public static IEnumerable<QuorateGroup> GroupsOf(QuorateClient client) => s_groups.Keys.Select(client.GetGroup).Append(client);

    /// <summary>Takes a backup while a lock and a lease are held, and two transactions are prepared, of which one is decided.</summary>
    public static async Task WriteAndBackUpAsync(QuorateClient client, string server, Stream backup)
    {
        foreach (var (name, options) in s_groups)
            await client.Groups.CreateAsync(name, options);
        await client.Groups.CreateAsync("gossip", new QuorateGroupOptions { Protocol = "gossip" });
        foreach (var group in GroupsOf(client))
        {
            await group.GetMap<int, string>("map").SetManyAsync(Enumerable.Range(0, Entries).ToDictionary(i => i, i => $"value {i}"));
            await group.GetCustom("once", "custom").AskAsync<string, bool>("key");
        }
        await client.GetGossip("gossip").GetCounter("count").AddAsync(7);
        await client.GetGossip("gossip").GetSet<string>("set").AddAsync("item");
        Assert.Equal(0, CreateZnode(server).Error);
        await using var held = await client.GetLock("held").AcquireAsync();
        await new LeasedLock(PartitionOf(client, "disk"), "leased").TryAcquireAsync("http", TimeSpan.Zero, TimeSpan.FromHours(1), default);
        long number = 1;

        // The members abort a transaction that stays undecided for 1.2 seconds, as can happen on a busy machine.
        await Wait.UntilAsync(() => TryPrepareAsync(client, "decided", number++));
        Assert.True(await TryPrepareAsync(client, "undecided", number));
        await client.BackupAsync(backup);
    }

    public static async Task CheckAsync(QuorateClient client, string server)
    {
        foreach (var group in GroupsOf(client))
        {
            var values = await group.GetMap<int, string>("map").ReadAllAsync().Select(static entry => entry.Value).ToListAsync();
            Assert.Equal(Enumerable.Range(0, Entries).Select(static i => $"value {i}"), values);
            Assert.False(await group.GetCustom("once", "custom").AskAsync<string, bool>("key"));
        }
        Assert.Equal(7, await client.GetGossip("gossip").GetCounter("count").GetAsync());
        Assert.True(await client.GetGossip("gossip").GetSet<string>("set").ContainsAsync("item"));
        Assert.Equal(NodeExists, CreateZnode(server).Error);
        await (await client.GetLock("held").AcquireAsync()).DisposeAsync();
        Assert.Null(await client.GetGroup("disk").GetLock("leased").TryAcquireAsync(TimeSpan.Zero));
        foreach (var group in new[] { client.GetGroup("disk"), client.GetGroup("memory") })
        {
            Assert.True(await group.GetMap<string, byte[]>("decided").ContainsKeyAsync("key"));
            Assert.False(await group.GetMap<string, byte[]>("undecided").ContainsKeyAsync("key"));
        }
    }

    /// <summary>Tries to create the znode /node over ZooKeeper's protocol.</summary>
    public static (long Zxid, int Error) CreateZnode(string server)
    {
        using var socket = new TcpClient { ReceiveTimeout = 30_000 };
        socket.Connect(IPEndPoint.Parse(server));
        using var reader = new BinaryReader(socket.GetStream());
        byte[] Exchange(params object[] fields)
        {
            var w = new ByteWriter();
            w.Int32Big(0);
            foreach (object field in fields)
            {
                w.Int32Big(field is string sized ? sized.Length : (int)field);
                if (field is string text)
                    w.Bytes(System.Text.Encoding.ASCII.GetBytes(text));
            }
            w.PatchInt32Big(0, w.Length - sizeof(int));
            reader.BaseStream.Write(w.Written);
            return reader.ReadBytes(IPAddress.NetworkToHostOrder(reader.ReadInt32()));
        }
        Exchange(0, 0, 0, 2_000, 0, 0, new string('\0', 16)); // version, zxid, timeout, session, password
        byte[] reply = Exchange(1, (int)OpCode.Create, "/node", "data", 1, 31, "world", "anyone", 0); // xid, request, one ACL, flags
        return (BinaryPrimitives.ReadInt64BigEndian(reply.AsSpan(4)), BinaryPrimitives.ReadInt32BigEndian(reply.AsSpan(12)));
    }

    private static PartitionClient PartitionOf(QuorateClient client, string group) =>
        (client.GetGroup(group) as ConnectedGroup ?? ((ConnectedClient)client).DefaultGroup).PartitionOf("any");

    private static async Task<bool> TryPrepareAsync(QuorateClient client, string map, long number)
    {
        var root = PartitionOf(client, "default");
        var id = new TransactionId(BitConverter.ToInt64((await SendAsync(root, TransactionOperation.Begin, static _ => { }))!), number);
        foreach (var partition in new[] { PartitionOf(client, "disk"), PartitionOf(client, "memory") })
        {
            var change = new ByteWriter();
            default(FenceMark).Write(change);
            new DataRows(partition, PrimitiveKind.Map, map).WriteChange(
                new DataChange
                {
                    Action = DataAction.Set,
                    Key = "key"u8,
                    Value = "1"u8,
                },
                change
            );
            byte[]? prepared = await SendAsync(partition, TransactionOperation.Prepare, w =>
            {
                id.Write(w);
                w.Bool(false);
                w.Int32(1);
                new TransactionPart
                {
                    Kind = PrimitiveKind.Map,
                    Name = System.Text.Encoding.UTF8.GetBytes(map),
                    Operation = (byte)DataOperation.Change,
                    Arguments = change.Written,
                }.Write(w);
            });
            if (prepared is null)
                return false;
        }
        if (map != "decided")
            return true;
        byte[]? decided = await SendAsync(root, TransactionOperation.Decide, w =>
        {
            id.Write(w);
            w.Bool(false);
            w.Int32(2); // the partitions of the first and the third group
            w.Int32(1);
            w.Int32(3);
            w.Int32(0);
        });
        return decided is not null;
    }

    /// <summary>Returns the response, or null if the members answer no.</summary>
    public static async Task<byte[]?> SendAsync(PartitionClient partition, TransactionOperation operation, Action<ByteWriter> arguments)
    {
        var call = partition.Calls.Begin(new DataRows(partition, PrimitiveKind.Transaction, TransactionLog.Name));
        arguments(call.Arguments);
        return await call.Start((DataOperation)operation, operation.ToString(), CancellationToken.None)
            ? call.Bytes.Written.ToArray()
            : null;
    }

    /// <summary>Returns true only for the first request with a key.</summary>
    private sealed class Once : CustomPrimitive<string, bool>
    {
        public override bool Answer(string request, CustomRows rows)
        {
            bool isNew = rows.Get<string>(request) is null;
            rows.Set(request, "seen");
            return isNew;
        }
    }
}
