#if MUTANTS
using System.Buffers.Binary;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Testing;
using Quorate.Cli.Dev;
using Quorate.Commands;
using Quorate.Lab.Bench;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Signatures;
using Quorate.Runtime.Signatures.Cryptography;
using Quorate.Shell;

namespace Quorate.Cli.Tests;

/// <summary>
/// Runs four real members on real disks, of which the first primary is Byzantine. It returns wrong data to its clients, and sends correctly
/// signed but false protocol messages to the other members.
/// </summary>
[Trait("Category", "Mutants")]
[Trait("Category", "Exclusive")]
public sealed class ByzantineMemberTests
{
    private const int Members = 4;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60); // for each step

    [Theory]
    [InlineData]
    [FullData("fastReads=true", "rotateEvery=128")]
    public async Task Clients_of_the_correct_members_see_no_false_data_from_a_Byzantine_member(params string[] rules)
    {
        await using var cluster = new EmbeddedCluster();
        string keys = cluster.PathOf("group.keys");
        LocalKeys.Create(keys, Members, "disk", i => cluster.PathOf($"{i + 1}"), _ => new Address("127.0.0.1", Ports.Free()), rules);
        for (int id = 1; id <= Members; id++)
        {
            var options = cluster.Options($"{id}", id);
            (options.Protocol, options.Keys) = ("pbft", keys);
            cluster.Add(new QuorateMember(options, new FakeLogger(cluster.Log)) { Lies = id == 1 });
        }
        QuorateMember[] members = [.. cluster.Members];
        foreach (var member in members)
            member.Start();
        await cluster.WaitUntilServingAsync(members[1..]);

        Address[] all = [.. members.Select(m => Address.Parse(m.ZooKeeper, out _)!.Value)];
        await Task.Run(() => WriteAndRead(all[1..])).WaitAsync(s_timeout);
        Assert.Equal("z", await Task.Run(() => ReadFromFaultyMember(all[0])).WaitAsync(s_timeout));

        var group = KeysFile.Parse(await File.ReadAllTextAsync(keys), "pbft", out _)!;
        foreach (var mode in new[] { LoadMode.Set, LoadMode.Get })
        {
            var direct = await Task.Run(() => RunDirectLoad(group, all, mode)).WaitAsync(s_timeout);
            Assert.True(
                direct.Ops > 0 && direct.Clean,
                $"{mode}: {direct.Ops} operations, {direct.Errors} errors, the first {direct.FirstError}, other data {direct.SizeBreaches} times"
            );
        }
        await WriteAndReadDirectlyAsync(keys, all);
        await CaughtAsync(members[1..]).WaitAsync(s_timeout); // it also sent false messages to the other members
        await Task.Run(() => SignBadly(group, all[1])).WaitAsync(s_timeout);
        await Wait.UntilAsync(
            async () => (await Task.Run(() => TrustTheFirstResponse(group, all)).WaitAsync(s_timeout)).SizeBreaches > 0,
            "a member returns false data to direct clients"
        );
    }

    /// <summary>Writes at each member, and reads the value at the next one.</summary>
    private static void WriteAndRead(Address[] servers)
    {
        var clients = servers.Select(s => BenchConnection.Open(s)).ToArray();
        Assert.Equal(0, clients[0].Create("/truth", []).Error);
        for (int i = 0; i < (int)Amounts.Of(100, 300); i++)
        {
            string value = "value " + i.ToString(CultureInfo.InvariantCulture);
            Assert.Equal(0, clients[i % clients.Length].Set("/truth"u8, Encoding.UTF8.GetBytes(value)).Error);
            var reader = clients[(i + 1) % clients.Length];
            Assert.Equal(0, reader.Sync("/truth").Error);
            Assert.Equal(value, Read(reader, "/truth"));
        }
        clients[0].Create("/y", "{"u8); // flipping its last bit gives a z
        foreach (var client in clients)
            client.Dispose();
    }

    private static async Task WriteAndReadDirectlyAsync(string keys, Address[] servers)
    {
        await using var client = QuorateDirectClient.Create(new() { Servers = string.Join(',', servers), KeysFile = keys });
        await client.CreateAsync("/public", "0"u8.ToArray());
        for (int version = 1; version <= 20; version++)
        {
            Assert.Equal(version, await client.SetAsync("/public", new[] { (byte)version }, version - 1));
            Assert.Equal([(byte)version], (await client.GetAsync("/public"))!.Data.ToArray());
        }
    }

    private static LoadResult RunDirectLoad(KeyedGroup group, Address[] servers, LoadMode mode)
    {
        using var load = new DirectLoad(
            new LoadOptions
            {
                Servers = servers,
                Connections = 8,
                Pipeline = 1,
                Keys = 10,
                Seconds = 1,
                WarmSeconds = 0,
                Root = "/direct",
                Mode = mode,
            },
            group
        );
        return load.Measure(default);
    }

    /// <summary>Waits until a correct member reports member 1 as faulty. The metric is refreshed once per second.</summary>
    private static Task CaughtAsync(QuorateMember[] correct) =>
        Wait.UntilAsync(() =>
            correct.Any(m => m.Metrics.ProtocolValues.Any(w => w.Name == "caught" && w.Text!.Contains("1 (", StringComparison.Ordinal)))
        );

    /// <summary>
    /// Sends a request with a bad signature. The member disconnects the client, which therefore costs only one verification.
    /// </summary>
    private static void SignBadly(KeyedGroup group, Address server)
    {
        using var keys = new ClientKeys(group);
        using var member = new DirectMember(server, keys, 1);
        byte[] body = new ClientOperation(1, DirectOperation.Open(10_000, 0), keys.Public).Encode();
        member.Send(new ClientRequest(new Envelope(EnvelopeKind.Direct, keys.Public.Number, Digest.Of(body), body, new byte[64]), false));
        member.Flush();
        Assert.True(Record.Exception(member.Receive) is IOException or SocketException { SocketErrorCode: SocketError.ConnectionReset });
    }

    /// <summary>
    /// Runs the same clients with a planted bug that trusts a single response. This proves that a member has returned false data.
    /// </summary>
    private static LoadResult TrustTheFirstResponse(KeyedGroup group, Address[] servers) =>
        PlantedBug.With(Mutant.PbftClientBelievesOne, () => RunDirectLoad(group, servers, LoadMode.Get));

    /// <summary>Reads from the faulty member, to prove that it falsifies data.</summary>
    private static string ReadFromFaultyMember(Address faulty)
    {
        using var client = BenchConnection.Open(faulty);
        client.Sync("/y");
        return Read(client, "/y");
    }

    private static string Read(BenchConnection client, string path)
    {
        var w = new ByteWriter();
        RawRequests.Get(w, 77, Encoding.UTF8.GetBytes(path));
        client.Socket.Send(w.Written);
        byte[] reply = new byte[4096];
        int have = 0;
        while (RawRequests.FrameLength(reply.AsSpan(0, have)) == 0)
        {
            int received = client.Socket.Receive(reply.AsSpan(have));
            Assert.True(received > 0, $"{client.Socket.RemoteEndPoint} closed the connection while {path} was read");
            have += received;
        }
        int length = BinaryPrimitives.ReadInt32BigEndian(reply.AsSpan(20));
        return Encoding.UTF8.GetString(reply, 24, length);
    }
}
#endif
