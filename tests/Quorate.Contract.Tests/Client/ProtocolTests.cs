using static Quorate.Contract.Tests.Support.WireConnection;

namespace Quorate.Contract.Tests.Client;

/// <summary>The rules and limits of docs/internals/client-protocol.md. Interop's ProtocolTests runs the page's program.</summary>
public sealed class ProtocolTests(SingleMember member) : IClassFixture<SingleMember>
{
    private const byte Hello = 1,
        Command = 2,
        Ask = 3,
        Watch = 4;
    private const byte Welcome = 1,
        Answer = 2,
        Reply = 3,
        Change = 4,
        Refused = 6,
        Closing = 7;
    private const byte Lock = 1,
        Map = 5,
        Counter = 7,
        IdGenerator = 8;
    private const byte Done = 0,
        Invalid = 4,
        Busy = 6;
    private const byte Set = 1,
        Add = 3,
        NoFence = 0,
        Always = 0;
    private const int LargestFrame = 4 * 1024 * 1024;

    private readonly string _name = Guid.NewGuid().ToString("n");

    public static TheoryData<string> Groups => SharedClusterTest.Groups;

    public static TheoryData<string> SampleGroups => SharedClusterTest.SampleGroups;

    [Theory, MemberData(nameof(Groups))]
    public async Task A_frame_has_at_most_4_MiB(string group)
    {
        using var wire = await OpenAsync(group);
        int header = Frame(Command, 1L, 0L, Map, _name, Write(Set, "", [])).Length - sizeof(int);
        wire.Send(Frame(Command, 1L, 0L, Map, _name, Write(Set, "", new byte[LargestFrame - header])));
        Assert.Equal(Invalid, wire.Expect(Refused, skip: 9).ReadByte()); // a valid frame, but too large for a log entry
        wire.Send(Encode(LargestFrame + 1));
        Assert.NotEmpty(wire.Expect(Closing).ReadText());
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task The_member_enforces_the_limits_of_names_and_keys_itself(string group)
    {
        using var wire = await OpenAsync(group);
        wire.Send(Frame(Command, 1L, 0L, Map, Names.Text(512, _name + ":"), Write(Set, Names.Text(4096), [])));
        Assert.Equal(Done, wire.Expect(Answer, skip: 16).ReadByte());
        wire.Send(Frame(Command, 2L, 1L, Map, Names.Text(513, _name + ":"), Write(Set, "", [])));
        Assert.Equal(Invalid, wire.Expect(Refused, skip: 9).ReadByte());
        wire.Send(Frame(Command, 3L, 2L, Map, _name, Write(Set, Names.Text(4097), [])));
        Assert.Equal(Invalid, wire.Expect(Answer, skip: 16).ReadByte());
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_member_keeps_1024_unconfirmed_answers_and_repeats_them_in_the_next_welcome(string group)
    {
        var (wire, welcome) = await GreetAsync(group);
        using var first = wire;
        var (session, password) = (welcome.ReadInt64(), welcome.ReadBytes(16));
        wire.Send([.. Enumerable.Range(1, 1024).SelectMany(number => Increment(number, confirmed: 0))]);
        for (int i = 0; i < 1024; i++)
            wire.Expect(Answer);
        wire.Send(Increment(1025, confirmed: 0));
        Assert.Equal(Busy, wire.Expect(Refused, skip: 9).ReadByte());

        (wire, welcome) = await GreetAsync(group, session: session, password: password);
        using var second = wire;
        welcome.ReadBytes(8 + 16 + 4 + 8);
        Assert.Equal((1024, 1024), (welcome.ReadInt64(), welcome.ReadInt32()));
        wire.Send(Increment(1026, confirmed: 1024));
        Assert.Equal(1025, wire.Expect(Answer, skip: 17).ReadInt64());
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task Command_numbers_rise_by_any_step(string group)
    {
        using var wire = await OpenAsync(group);
        wire.Send(Increment(1, confirmed: 0));
        wire.Expect(Answer);
        wire.Send(Increment(1_000_000, confirmed: 999_999));
        Assert.Equal(2, wire.Expect(Answer, skip: 17).ReadInt64());
        wire.Send(Increment(1_000_000, confirmed: 999_999));
        Assert.NotEmpty(wire.Expect(Closing).ReadText());
    }

    [Fact]
    public async Task A_welcome_names_the_reason_for_a_refusal()
    {
        var (wire, welcome) = await GreetAsync("default");
        using var open = wire;
        long session = welcome.ReadInt64();
        foreach (var (version, id, verdict) in new[] { (1, session + 1_000_000, 1), (1, session, 2), (2, 0, 3) })
        {
            using var refused = new WireConnection(member.Cluster[0].Port, "quor"u8.ToArray());
            refused.Send(Frame(Hello, (ushort)version, id, 1L, 2L, 60_000, 0L, "wire"));
            Assert.Equal(verdict, refused.Expect(Welcome).ReadByte());
        }
    }

    [Theory]
    [InlineData(3999, 4000)]
    [InlineData(120_000, 120_000)]
    [InlineData(120_001, 120_000)]
    public async Task The_members_bound_the_session_timeout(int asked, int granted)
    {
        var (wire, welcome) = await GreetAsync("default", asked);
        using var open = wire;
        welcome.ReadBytes(8 + 16);
        Assert.Equal(granted, welcome.ReadInt32());
    }

    [Fact]
    public Task A_client_that_died_keeps_its_lock_and_its_entry_until_its_session_expires() =>
        Task.WhenAll(AssertExpiryAsync("default"), AssertExpiryAsync(SharedCluster.Group));

    private async Task AssertExpiryAsync(string group)
    {
        await using var client = member.Cluster.Connect();
        var elapsed = System.Diagnostics.Stopwatch.StartNew();
        var (wire, welcome) = await GreetAsync(group, timeout: 4000);
        using (wire)
        {
            wire.Send(Frame(Command, 1L, 0L, Lock, _name, (byte)1, 1, 1, false, false, "wire"));
            wire.Send(Frame(Command, 2L, 0L, Map, _name, Write(Set, "key", [], isOwned: true)));
            Assert.Equal((Done, Done), (wire.Expect(Answer, skip: 16).ReadByte(), wire.Expect(Answer, skip: 16).ReadByte()));
        }
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        await using var grant = await client.GetGroup(group).GetLock(_name).AcquireAsync(timeout.Token);
        Assert.True(elapsed.ElapsedMilliseconds >= 4000, $"free after {elapsed.ElapsedMilliseconds} ms");
        Assert.Equal(0, await client.GetGroup(group).GetMap<string, byte[]>(_name).CountAsync());
        string expired = $"session 0x{welcome.ReadInt64():x} expires";
        await Wait.UntilAsync(() => (member.Cluster[0].Process.Output + member.Cluster[0].Process.Error).Contains(expired));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_page_has_at_most_256_KiB(string group)
    {
        await using var client = member.Cluster.Connect();
        var map = client.GetGroup(group).GetMap<string, byte[]>(_name);
        using var wire = await OpenAsync(group);
        await map.SetAsync("a", new byte[100_000]);
        foreach (var (extra, rows) in new[] { (0, 2), (1, 1) })
        {
            await map.SetAsync("b", new byte[256 * 1024 - 100_000 - 5 - 2 * 17 + extra]); // a page has 5 more bytes, and each row 17
            wire.Send(Frame(Ask, 1L, 0L, true, Map, _name, (byte)3, NoFence, "", "", false, true, 2048));
            Assert.Equal(rows, wire.Expect(Reply, skip: 17).ReadInt32());
        }
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task The_last_id_is_the_largest_long(string group)
    {
        using var wire = await OpenAsync(group);
        wire.Send(Frame(Command, 1L, 0L, IdGenerator, _name, Write(Add, "", Encode(long.MaxValue - 16))));
        Assert.Equal(Done, wire.Expect(Answer, skip: 16).ReadByte());
        await using var client = member.Cluster.Connect();
        var ids = client.GetGroup(group).GetIdGenerator(_name);
        for (int left = 15; left >= 0; left--)
            Assert.Equal(long.MaxValue - left, await ids.NextAsync());
        await Assert.ThrowsAsync<InvalidOperationException>(() => ids.NextAsync());
    }

    [Theory, MemberData(nameof(SampleGroups))]
    public async Task A_client_has_at_most_65536_follows_in_a_partition(string group)
    {
        await using var client = member.Cluster.Connect();
        var topic = client.GetGroup(group).GetTopic<int>(_name);
        for (int batch = 0; batch < 64; batch++)
            await Task.WhenAll(Enumerable.Range(0, 1024).Select(_ => topic.SubscribeAsync()));
        var map = client.GetGroup(group).GetMap<int, int>(_name);
        await Assert.ThrowsAsync<InvalidOperationException>(() => topic.SubscribeAsync());
        await Assert.ThrowsAsync<InvalidOperationException>(() => map.FollowAsync().FirstAsync().AsTask());
    }

    /// <summary>Each call that waits behind others holds one watch.</summary>
    [Fact]
    public async Task A_connection_has_at_most_1048576_watches()
    {
        const int Batch = 4096,
            IdAt = 5;
        using var wire = await OpenAsync("default");
        byte[] frame = Frame(Watch, 0L, 0L, Lock, "w", Encode(0L)),
            frames = new byte[Batch * frame.Length];
        for (long id = 0; id < 1_048_576; )
        {
            for (int i = 0; i < Batch; i++, id++)
            {
                BitConverter.TryWriteBytes(frame.AsSpan(IdAt), id);
                BitConverter.TryWriteBytes(frame.AsSpan(^sizeof(long)), id);
                frame.CopyTo(frames, i * frame.Length);
            }
            wire.Send(frames);
            for (int i = 0; i < Batch; i++)
                if (wire.Receive().Kind != Change)
                    Assert.Fail($"A watch below {id} was refused.");
        }
        wire.Send(Frame(Watch, 1_048_576L, 0L, Lock, "w", ""));
        Assert.Equal(Invalid, wire.Expect(Refused, skip: 9).ReadByte());
    }

    [Fact]
    public void A_gossip_change_replaces_at_most_4096_siblings_and_only_a_counter_takes_additions()
    {
        const byte GossipWrite = 3,
            GossipAdd = 5;
        using var wire = new WireConnection(member.Cluster[0].Port, "quog"u8.ToArray());
        Assert.Equal(Done, Request(Hello, SharedCluster.GossipGroup, "", ""));
        Assert.Equal(Invalid, Request(GossipWrite, Map, _name, "key", "value", true, 4097, Dots(4097)));
        Assert.Equal(Done, Request(GossipWrite, Map, _name, "key", "value", true, 4096, Dots(4096)));
        Assert.Equal(Invalid, Request(GossipAdd, Map, _name, "key", 1L));
        Assert.Equal(Invalid, Request(GossipWrite, Counter, _name, "", "value", false, 0));
        Assert.Equal(Done, Request(GossipAdd, Counter, _name, "", 1L));

        static object[] Dots(int count) => [.. Enumerable.Range(1, count).Select(number => new object[] { 7L, (long)number })];

        byte Request(byte frame, params object[] fields)
        {
            wire.Send(Frame(frame, 1L, fields));
            return wire.Expect(frame, skip: 8).ReadByte();
        }
    }

    [Fact]
    public void A_gossip_connection_has_at_most_4096_watches()
    {
        const byte GossipWatch = 7;
        using var wire = new WireConnection(member.Cluster[0].Port, "quog"u8.ToArray());
        wire.Send([.. Frame(Hello, 0L, SharedCluster.GossipGroup, "", ""), .. Frame(GossipWatch, 0L, Map, _name, "", 0L, 0)]);
        wire.Expect(Hello);
        long position = wire.Expect(GossipWatch, skip: 9).ReadInt64();
        wire.Send([.. Enumerable.Range(1, 4097).SelectMany(id => Frame(GossipWatch, (long)id, Map, _name, "", position, 60_000))]);
        var first = wire.Expect(GossipWatch);
        Assert.Equal((4097, Invalid), (first.ReadInt64(), first.ReadByte()));
    }

    /// <summary>Gets the operation and the arguments of a command with one change.</summary>
    private static object[] Write(byte action, string key, byte[] value, bool isOwned = false) =>
        [(byte)1, NoFence, 1, action, Always, 0L, key, value, 0L, isOwned];

    private byte[] Increment(long number, long confirmed) => Frame(Command, number, confirmed, Counter, _name, Write(Add, "", Encode(1L)));

    private async Task<WireConnection> OpenAsync(string group) => (await GreetAsync(group)).Wire;

    /// <summary>Opens a session in the partition of this test's name, and returns the Welcome from the session's id on.</summary>
    private async Task<(WireConnection Wire, BinaryReader Welcome)> GreetAsync(
        string group,
        int timeout = 60_000,
        long session = 0,
        byte[]? password = null
    )
    {
        int? partition = group == "default" ? null : await FindPartitionAsync(group);
        byte[] preamble = partition is null ? [.. "quor"u8] : [.. "quop"u8, .. Encode(partition)];
        var wire = new WireConnection(member.Cluster[0].Port, preamble);
        wire.Send(Frame(Hello, (ushort)1, session, (password ?? new byte[16]).AsMemory(), timeout, 0L, "wire"));
        var welcome = wire.Expect(Welcome);
        Assert.Equal((0, ""), (welcome.ReadByte(), welcome.ReadText()));
        return (wire, welcome);
    }

    private async Task<int> FindPartitionAsync(string name)
    {
        await using (var client = member.Cluster.Connect())
            await client.GetGroup(name).GetCounter(_name).GetAsync(); // now it serves
        using var root = await OpenAsync("default");
        root.Send(Frame(Ask, 1L, 0L, true, (byte)20, "groups", (byte)3, name));
        using var group = new BinaryReader(new MemoryStream(root.Expect(Reply, skip: 16 + 1 + 4).ReadSized()));
        Assert.Equal((name, 3, "raft"), (group.ReadText(), group.ReadByte(), group.ReadText()));
        group.ReadBytes(12);
        group.ReadText();
        for (int before = Names.PartitionOf(_name, group.ReadInt32()); before > 0; before--)
        {
            _ = (group.ReadInt32(), group.ReadSized(), group.ReadSized(), group.ReadInt32(), group.ReadInt64());
            _ = (group.ReadSized(), group.ReadSized(), group.ReadSized(), group.ReadBytes(9 * group.ReadInt32()));
        }
        return group.ReadInt32();
    }
}
