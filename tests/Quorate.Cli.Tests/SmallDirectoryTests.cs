using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Hosting;
using Quorate.Shell;
using Quorate.Storage;
using Quorate.TestKit.Jute;

namespace Quorate.Cli.Tests;

/// <summary>Tests the directory that an embedded member creates with default settings (storage.md §3.5).</summary>
public sealed class SmallDirectoryTests : IAsyncLifetime
{
    private const int MiB = 1024 * 1024;
    private const int Small = StorageOptions.SmallSegmentBytes;

    private readonly EmbeddedCluster _cluster = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    [Theory]
    [InlineData("1.segment", 18, 18, 18)]
    [InlineData("1.segment", 64, 64, 64)]
    [InlineData("1.segment", 24, 64, 64)]
    [InlineData("1.segment.part", 5, 18, 64)] // the first start was killed
    public void An_existing_directory_is_small_only_if_its_segments_are(string name, int stored, int embedded, int served)
    {
        var options = Defaults();
        using (var file = File.Create(Path.Join(Directory.CreateDirectory(Path.Join(options.Data, "disk", "0a")).FullName, name)))
            file.SetLength(stored * MiB);
        Assert.Equal(embedded * MiB, SegmentSize.Choose(options, isEmbedded: true));
        Assert.Equal(served * MiB, SegmentSize.Choose(options, isEmbedded: false));
    }

    [Fact]
    public void A_directory_stays_small_after_an_older_release_extended_a_segment()
    {
        var options = Defaults();
        string folder = Directory.CreateDirectory(Path.Join(options.Data, "disk", "0a")).FullName;
        foreach (int size in new[] { 30, 18 })
        {
            using var file = File.Create(Path.Join(folder, $"{size}.segment"));
            file.SetLength(size * MiB);
        }
        Assert.Equal(Small, SegmentSize.Choose(options, isEmbedded: true));
    }

    [Fact]
    public void A_new_directory_is_sized_by_protocol_and_request_limit()
    {
        Assert.All(["raft", "zab", "multi-paxos"], protocol => Assert.Equal(Small, SizeWith(o => o.Protocol = protocol)));
        Assert.All(["totem", "pbft"], protocol => Assert.Equal(Limits.SegmentBytes, SizeWith(o => o.Protocol = protocol)));
        Assert.Equal(Small, SizeWith(static o => o.Join = "127.0.0.1:7101"));
        Assert.Equal(Small, SizeWith(static o => o.JuteMaxBuffer = Limits.LargestRequestBytes));
        Assert.Equal(Limits.SegmentBytes, SizeWith(static o => o.JuteMaxBuffer = Limits.LargestRequestBytes + 1));
        Assert.Equal(Limits.SegmentBytes, SizeWith(static o => o.SegmentBytes = Limits.SegmentBytes));

        int SizeWith(Action<QuorateOptions> change)
        {
            var options = Defaults();
            change(options);
            return SegmentSize.Choose(options, isEmbedded: true);
        }
    }

    [Fact, Trait("Tier", "Slow")]
    public void Nine_totem_members_get_larger_segments_without_a_setting()
    {
        var options = Defaults(1, EmbeddedCluster.MemberList(1, 2, 3, 4, 5, 6, 7, 8, 9));
        (options.Protocol, options.ElectionTimeoutMs) = ("totem", new QuorateOptions().ElectionTimeoutMs);

        Assert.Empty(Serve.SettingFiles.Check(options));
        Assert.Equal(72 * MiB, MemberRunner.Of(_cluster.Start(options)).SegmentBytes);
    }

    [Theory]
    [InlineData(64)]
    [InlineData(72)]
    public void A_totem_member_keeps_its_segments_without_the_member_list(int stored)
    {
        var options = Defaults();
        options.Protocol = "totem";
        using (var file = File.Create(Path.Join(Directory.CreateDirectory(Path.Join(options.Data, "disk", "0a")).FullName, "1.segment")))
            file.SetLength(stored * MiB);
        Assert.Equal(stored * MiB, SegmentSize.Choose(options, isEmbedded: false));
    }

    [Fact]
    public async Task An_empty_member_takes_at_most_80_MiB_even_when_it_is_served_later()
    {
        await AssertSmallAsync(_cluster.Add(Defaults()));
        await AssertSmallAsync(_cluster.Add(new QuorateMember(Defaults(), NullLogger.Instance) { OwnsProcess = true }));

        async Task AssertSmallAsync(QuorateMember member)
        {
            member.Start();
            await _cluster.WaitUntilReadyAsync(member);
            await _cluster.WaitUntilAsync(() =>
                member.QueryAsync(static m => m.Store.Journal.Segments.Spare == 2 && m.Store.Snapshots.ReserveBytes > 0)
            );
            await member.StopAsync();
            Assert.InRange(Lengths("*").Sum(), NewDirectory.StartBytes(Small), 80 * MiB);
        }
    }

    [Fact, Trait("Tier", "Full")]
    public async Task The_largest_writes_fit_with_every_group_protocol_beside_a_large_directory()
    {
        string members = EmbeddedCluster.MemberList(1, 2, 3);
        foreach (int id in (int[])[1, 2, 3])
            _cluster.Add(Defaults(id, members));
        _cluster[3].Options.SegmentBytes = Limits.SegmentBytes;
        await _cluster.StartAllAsync();
        await using var client = await _cluster.ConnectAsync(_cluster[1]);
        await AssertLimitsAsync(client, client.GetMap<string, byte[]>("m"));
        foreach (string protocol in (string[])["raft", "zab", "multi-paxos", "primary-backup"])
        {
            await client.Groups.CreateAsync(protocol, new QuorateGroupOptions { Partitions = 1, Protocol = protocol });
            await AssertLimitsAsync(client, client.GetGroup(protocol).GetMap<string, byte[]>("m"));
        }
    }

    [Fact, Trait("Tier", "Full")]
    public async Task The_largest_writes_fit_beside_256_partitions()
    {
        await using var client = await _cluster.ConnectAsync(_cluster.Start(Defaults()));
        await client.Groups.CreateAsync("all", new QuorateGroupOptions { Partitions = 256 });
        await Assert.ThrowsAnyAsync<Exception>(() => client.Groups.CreateAsync("more", new QuorateGroupOptions { Partitions = 1 }));
        await AssertLimitsAsync(client, client.GetGroup("all").GetMap<string, byte[]>("m"));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Segments_grow_only_when_the_request_limit_needs_it()
    {
        foreach (int limit in (int[])[Limits.MaxRequestBytes, Limits.LargestRequestBytes, Limits.MaxJuteBufferBytes])
        {
            var options = Defaults();
            int port = Ports.Free();
            (options.JuteMaxBuffer, options.ZooKeeper) = (limit, $"127.0.0.1:{port}");
            var member = _cluster.Start(options);
            await _cluster.WaitUntilReadyAsync(member);
            await _cluster.WaitUntilAsync(() => member.QueryAsync(static m => m.EntryLimit is not { IsPending: true }));
            using var session = new RawSession(port);
            session.CallOrThrow(Op.Multi, MultiOf(limit));
            session.CallOrThrow(Op.Exists, Op.PathWatch($"/{limit}", watch: false));
            Assert.ThrowsAny<Exception>(() => session.CallOrThrow(Op.Multi, MultiOf(limit + 1)));
            await member.StopAsync();
            Assert.Equal([limit > Limits.LargestRequestBytes ? Limits.SegmentBytes : Small], Lengths("*.segment").Distinct());
        }
    }

    [Fact, Trait("Tier", "Full")]
    public async Task The_recover_command_keeps_small_segments()
    {
        await using (var client = await _cluster.ConnectAsync(_cluster.Start(Defaults())))
            await client.GetCounter("visits").AddAsync(1);
        await _cluster[1].StopAsync();

        TestedCommand.Run("recover", "--data", Defaults().Data, "--yes").AssertSuccess();

        Assert.Equal([Small], Lengths("*.segment").Distinct());
    }

    private static byte[] MultiOf(int requestBytes)
    {
        const int HeaderBytes = 8;
        byte[] With(int dataBytes) => Op.MultiBody((Op.Create, Op.CreateBody($"/{requestBytes}", new byte[dataBytes], Acl.Open, 0)));
        return With(requestBytes - HeaderBytes - With(0).Length);
    }

    private static async Task AssertLimitsAsync(QuorateClient client, QuorateMap<string, byte[]> map)
    {
        const int Largest = Limits.LargestRequestBytes - 32 - 1; // a write has 32 bytes besides its key and value
        await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => map.SetAsync("k", new byte[Largest]))); // more than a segment
        await Assert.ThrowsAsync<ArgumentException>(() => map.SetAsync("k", new byte[Largest + 1]));
        await TransactAsync(Largest - 1024);
        await Assert.ThrowsAsync<ArgumentException>(() => TransactAsync(Largest + 1));

        Task TransactAsync(int bytes) =>
            client.TransactAsync(
                (transaction, _) =>
                {
                    transaction.Set(map, "t", new byte[bytes]);
                    return Task.FromResult(true);
                }
            );
    }

    private QuorateOptions Defaults(int id = 1, string members = "") =>
        new()
        {
            Id = id,
            Members = members,
            Data = _cluster.PathOf($"{id}"),
            ZooKeeper = "127.0.0.1:0",
            ElectionTimeoutMs = EmbeddedCluster.ElectionTimeoutMs,
        };

    private IEnumerable<long> Lengths(string pattern) =>
        new DirectoryInfo(Defaults().Data).EnumerateFiles(pattern, SearchOption.AllDirectories).Select(static file => file.Length);
}
