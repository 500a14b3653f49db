#if MUTANTS
using System.Buffers.Binary;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Cli.Dev;
using Quorate.Commands;
using Quorate.Lab.Bench;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Signatures;
using Quorate.Runtime.Signatures.Cryptography;
using Quorate.Shell;

namespace Quorate.Cli.Tests;

/// <summary>Four real members on real disks, and one of them lies: to its clients about the data, to the others with good signatures about what was proposed, prepared, committed and reached. It begins as the primary.</summary>
[Trait("Category", "Mutants")]
public sealed class LiarTests : IDisposable
{
    private const int Members = 4;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60); // for each step
    private readonly string _root = Directory.CreateTempSubdirectory("quorate-liar-").FullName;

    public void Dispose() => Directory.Delete(_root, true);

    [Theory]
    [InlineData]
    [InlineData("fastReads=true", "rotateEvery=128")]
    public async Task Clients_of_the_others_see_none_of_what_a_liar_says(params string[] rules)
    {
        string keys = Path.Join(_root, "group.keys");
        int peer = LocalCluster.FreePorts(Members).Peer;
        LocalKeys.Create(
            keys,
            Members,
            "disk",
            i => Path.Join(_root, i.ToString(CultureInfo.InvariantCulture)),
            i => new Address("127.0.0.1", peer + i),
            rules
        );
        var members = Enumerable
            .Range(0, Members)
            .Select(i => new QuorateMember(
                new QuorateOptions
                {
                    Id = i + 1,
                    Data = Path.Join(_root, i.ToString(CultureInfo.InvariantCulture)),
                    Keys = keys,
                    Protocol = "pbft",
                    ZooKeeper = "127.0.0.1:0",
                    SegmentBytes = 32 * 1024 * 1024,
                },
                NullLogger.Instance
            )
            {
                Lies = i == 0,
            })
            .ToArray();
        try
        {
            foreach (var m in members)
                m.Start();
            foreach (var m in members.Skip(1))
                await m.Serving.WaitAsync(s_patience);
            Address[] all = [.. members.Select(m => Address.Parse(m.ZooKeeper, out _)!.Value)];
            await Task.Run(() => WriteAndRead(all[1..])).WaitAsync(s_patience);
            Assert.Equal("z", await Task.Run(() => Lie(all[0])).WaitAsync(s_patience));

            var group = KeysFile.Parse(await File.ReadAllTextAsync(keys), "pbft", out _)!;
            foreach (var mode in new[] { LoadMode.Set, LoadMode.Get })
            {
                var direct = await Task.Run(() => AskAll(group, all, mode)).WaitAsync(s_patience);
                Assert.True(
                    direct.Ops > 0 && direct.Clean,
                    $"{mode}: {direct.Ops} operations, {direct.Errors} errors, the first {direct.FirstError}, other data {direct.SizeBreaches} times"
                );
            }
            await CaughtAsync(members[1..]).WaitAsync(s_patience); // it lied to the others, too
            await Task.Run(() => SignBadly(group, all[1])).WaitAsync(s_patience);
            Assert.True(
                (await Task.Run(() => BelieveTheFirst(group, all)).WaitAsync(s_patience)).SizeBreaches > 0,
                "nobody lied to direct clients"
            );
        }
        finally
        {
            foreach (var m in members)
                await m.StopAsync();
        }
    }

    /// <summary>Each writes what the next one must find.</summary>
    private static void WriteAndRead(Address[] servers)
    {
        var clients = servers.Select(s => BenchConnection.Open(s)).ToArray();
        Assert.Equal(0, clients[0].Create("/truth", []).Error);
        for (int i = 0; i < 300; i++)
        {
            string said = "value " + i.ToString(CultureInfo.InvariantCulture);
            Assert.Equal(0, clients[i % clients.Length].Set("/truth"u8, Encoding.UTF8.GetBytes(said)).Error);
            var reader = clients[(i + 1) % clients.Length];
            Assert.Equal(0, reader.Sync("/truth").Error);
            Assert.Equal(said, Read(reader, "/truth"));
        }
        clients[0].Create("/y", "{"u8); // with its last bit turned a z
        foreach (var client in clients)
            client.Dispose();
    }

    private static LoadResult AskAll(KeyedGroup group, Address[] servers, LoadMode mode)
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

    /// <summary>One of them says in its status that member 1 was caught; that is made anew once a second.</summary>
    private static async Task CaughtAsync(QuorateMember[] honest)
    {
        while (!honest.Any(m => m.Metrics.ProtocolValues.Any(w => w.Name == "caught" && w.Text!.Contains("1 (", StringComparison.Ordinal))))
            await Task.Delay(100);
    }

    /// <summary>It is hung up, and so costs its member one verification.</summary>
    private static void SignBadly(KeyedGroup group, Address server)
    {
        using var keys = new ClientKeys(group);
        using var member = new DirectMember(server, keys, group, 1);
        byte[] body = new ClientOperation(1, DirectOperation.Open(10_000, 0), keys.Public).Encode();
        member.Send(new ClientRequest(new Envelope(EnvelopeKind.Direct, keys.Public.Number, Digest.Of(body), body, new byte[64]), false));
        member.Flush();
        Assert.True(Record.Exception(member.Receive) is IOException or SocketException { SocketErrorCode: SocketError.ConnectionReset });
    }

    /// <summary>The same clients with a planted bug: whatever one member says is true. So it is known that one of them lied to the others of this test.</summary>
    private static LoadResult BelieveTheFirst(KeyedGroup group, Address[] servers)
    {
        Mutants.Planted = Mutant.PbftClientBelievesOne;
        try
        {
            return AskAll(group, servers, LoadMode.Get);
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
    }

    /// <summary>So that this test is known to have had a liar.</summary>
    private static string Lie(Address liar)
    {
        using var client = BenchConnection.Open(liar);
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
            have += client.Socket.Receive(reply.AsSpan(have));
        int length = BinaryPrimitives.ReadInt32BigEndian(reply.AsSpan(20));
        return Encoding.UTF8.GetString(reply, 24, length);
    }
}
#endif
