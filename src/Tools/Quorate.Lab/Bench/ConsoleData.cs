using System.Net.Sockets;
using System.Text;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>The sizes of the data that <see cref="ConsoleViews"/> shows.</summary>
internal sealed record ConsoleData(int Entries, int Partitions, int Children, int Locks, int Items)
{
    public const string Map = "entries";
    private const int BatchEntries = 5_000;
    private const int InFlight = 500;

    public static byte[] Value { get; } = new byte[100];

    /// <summary>Writes the data. The clients hold the locks until they are disposed.</summary>
    public async Task FillAsync(IReadOnlyList<QuorateClient> clients, Address server, CancellationToken cancelled)
    {
        await CreateChildrenAsync(server, cancelled);
        var client = clients[0];
        await client.Groups.CreateAsync("wide", new() { Partitions = Partitions, PartitionBy = QuoratePartitionBy.Key }, cancelled);
        foreach (var group in new[] { client, client.GetGroup("wide") })
        foreach (string[] keys in Keys(Entries).Chunk(BatchEntries))
            await group.GetMap<string, byte[]>(Map).SetManyAsync(keys.Select(static key => KeyValuePair.Create(key, Value)), cancelled);
        foreach (string[] items in Keys(Items).Chunk(InFlight))
            await client.GetWorkQueue<string>("jobs").AddRangeAsync(items, cancelled);
        foreach (string[] names in Keys(Locks).Chunk(InFlight))
            await Task.WhenAll(names.Select((name, i) => clients[i % clients.Count].GetLock(name).AcquireAsync(cancelled)));
    }

    private static IEnumerable<string> Keys(int count) => Enumerable.Range(0, count).Select(ScaleMap.KeyOf);

    private async Task CreateChildrenAsync(Address server, CancellationToken cancelled)
    {
        using var connection = BenchConnection.Open(server);
        await using var replies = new BufferedStream(new NetworkStream(connection.Socket));
        byte[] reply = new byte[256];
        int xid = 0;
        foreach (string[] paths in Keys(Children).Select(static key => "/parent/" + key).Prepend("/parent").Chunk(InFlight))
        {
            var requests = new ByteWriter();
            foreach (string path in paths)
                RawRequests.CreateNode(requests, ++xid, Encoding.UTF8.GetBytes(path), Value);
            await connection.SendAsync(requests.Array.AsMemory(0, requests.Length));
            foreach (string path in paths)
            {
                await replies.ReadExactlyAsync(reply.AsMemory(0, sizeof(int)), cancelled);
                await replies.ReadExactlyAsync(reply.AsMemory(sizeof(int)..RawRequests.FrameLength(reply)), cancelled);
                if (ReplyHeader.Read(reply).Error is not 0 and var error)
                    throw new CommandException($"cannot create the znode {path}: ZooKeeper error {error}", 1);
            }
        }
    }
}
