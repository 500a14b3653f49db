using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Lab.Bench;
using Quorate.Runtime.Recorder;
using Quorate.Runtime.Recorder.Capture;
using Quorate.Runtime.Recorder.Doors;
using Quorate.Shell;

namespace Quorate.Cli.Tests;

/// <summary>The flight recorder at a real member: what it hears is kept, and the same bytes in give the same bytes out (docs/decisions/0011).</summary>
[Trait("Tier", "Slow")]
public sealed class RecordTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("quorate-record-").FullName;

    private string Record => Path.Combine(_root, "record");

    /// <summary>The segments of earlier runs.</summary>
    private string[] _earlier = [];

    public void Dispose() => Directory.Delete(_root, true);

    private QuorateMember Start(string storage = "disk", long recordSize = 256L * 1024 * 1024, string groups = "")
    {
        var member = new QuorateMember(
            new QuorateOptions
            {
                Data = Path.Combine(_root, "data"),
                ZooKeeper = "127.0.0.1:0",
                Storage = storage,
                SegmentBytes = 20 * 1024 * 1024,
                Record = Record,
                RecordSize = recordSize,
                Groups = groups,
            },
            NullLogger.Instance
        );
        if (Directory.Exists(Record))
            _earlier = Directory.GetFiles(Record, "*.record");
        member.Start();
        return member;
    }

    /// <summary>Until the record of this run has begun: its opening needs a turn in which no segment is being made.</summary>
    private async Task Begun(QuorateMember member)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!Directory.GetFiles(Record, "*.record").Except(_earlier).Any(file => new FileInfo(file).Length > 0))
        {
            await member.StatusAsync(limit.Token);
            await Task.Delay(5, limit.Token);
        }
    }

    /// <summary>Without a rest: as soon as the record has begun.</summary>
    private async Task<Socket> Live(QuorateMember member, int writes, int? rest = null)
    {
        await member.Serving.WaitAsync(TimeSpan.FromSeconds(60));
        if (rest is int span)
            await Task.Delay(span);
        else
            await Begun(member);
        var address = Address.Parse(member.ZooKeeper, out _)!.Value;
        using var client = BenchConnection.Open(address);
        Assert.Equal(0, client.Create("/recorded", "x"u8).Error);
        for (int i = 0; i < writes; i++)
            Assert.Equal(0, client.Set("/recorded"u8, Encoding.ASCII.GetBytes("value " + i)).Error);
        await member.StatusAsync();
        // A client that shows a password, is told of files that are open, and stays in the middle of a request.
        var other = BenchConnection.Open(address);
        var w = new ByteWriter();
        w.Int32Big(0);
        w.Int32Big(-4);
        w.Int32Big(100);
        w.Int32Big(0);
        foreach (string text in new[] { "digest", "somebody:OPEN-SESAME" })
        {
            w.Int32Big(text.Length);
            w.Bytes(Encoding.ASCII.GetBytes(text));
        }
        w.PatchInt32Big(0, w.Length - 4);
        other.Socket.Send(w.Written[..^9]);
        await Task.Delay(30);
        other.Socket.Send(w.Written[^9..]);
        Assert.True(other.Socket.Receive(new byte[64]) > 0);
        using (var word = new Socket(SocketType.Stream, ProtocolType.Tcp))
        {
            word.Connect(address.Host, address.Port);
            word.Send("mntr"u8);
            Assert.True(word.Receive(new byte[4096]) > 0);
        }
        other.Socket.Send([0, 0, 0, 40, 1]);
        return other.Socket;
    }

    private ReplayOutcome Replay(Action<string>? trace = null) => MemberReplay.Run(Record, "", trace);

    [Theory]
    [InlineData("disk")]
    [InlineData("memory")]
    public async Task A_recorded_member_runs_again_byte_for_byte(string storage)
    {
        var member = Start(storage);
        using (await Live(member, 200))
            await member.DisposeAsync();
        var outcome = Replay();
        Assert.True(outcome.IsClean, outcome.Breach ?? outcome.Difference ?? outcome.Damage);
        Assert.Equal("asked to", outcome.Ended);
        Assert.True(outcome.Turns > 200, $"{outcome.Turns} turns");
        Assert.True(outcome.Bytes > 200 * 80, $"{outcome.Bytes} bytes");
        Assert.Equal(0, outcome.Torn);
    }

    [Fact]
    public async Task A_restarted_member_s_record_begins_anew_and_its_trace_names_what_came()
    {
        for (int run = 0; run < 2; run++)
        {
            var member = Start();
            await member.Serving.WaitAsync(TimeSpan.FromSeconds(60));
            await Begun(member);
            using (var client = BenchConnection.Open(Address.Parse(member.ZooKeeper, out _)!.Value))
                client.Create("/run" + run, "x"u8);
            await member.DisposeAsync();
        }
        var lines = new List<string>();
        var outcome = Replay(lines.Add);
        Assert.True(outcome.IsClean, outcome.Breach ?? outcome.Difference ?? outcome.Damage);
        Assert.Equal(1, outcome.Segments);
        Assert.Contains(lines, l => l.Contains("accepted c1 from 127.0.0.1:", StringComparison.Ordinal));
        Assert.Contains(lines, l => l.Contains("asked: Retire", StringComparison.Ordinal));
    }

    [Fact]
    public async Task No_password_stands_in_a_record_and_nobody_else_may_read_it()
    {
        var member = Start();
        using (await Live(member, 3))
            await member.DisposeAsync();
        foreach (string file in Directory.GetFiles(Record).Append(Path.Combine(_root, "data", "record.key")))
        {
            if (!OperatingSystem.IsWindows())
                Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
            string bytes = Encoding.Latin1.GetString(File.ReadAllBytes(file));
            foreach (string secret in new[] { "OPEN-SESAME", "somebody", "/recorded", "value 1" })
                Assert.DoesNotContain(secret, bytes, StringComparison.Ordinal);
        }
        // Not even for who has the key: what an identity is proved with is not in what is sealed.
        using var record = new RecordReader(Record, RecordKeys.Read(Path.Combine(_root, "data", "record.key")));
        var all = new StringBuilder();
        all.Append(Encoding.Latin1.GetString(record.Opening().Span));
        for (var piece = record.Piece(); piece.Length > 0; piece = record.Piece())
            all.Append(Encoding.Latin1.GetString(piece.Span));
        Assert.Contains("value 1", all.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("OPEN-SESAME", all.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("SESAME", all.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_flipped_bit_is_named_and_a_torn_tail_is_no_damage()
    {
        var member = Start();
        using (await Live(member, 200))
            await member.DisposeAsync();
        string file = Directory.GetFiles(Record, "*.record").Order(StringComparer.Ordinal).Last();
        byte[] whole = await File.ReadAllBytesAsync(file);
        long turns = Replay().Turns;

        await File.WriteAllBytesAsync(file, whole[..^37]);
        var torn = Replay();
        Assert.True(torn.IsClean, torn.Difference ?? torn.Damage);
        Assert.True(torn.Torn > 0);
        Assert.InRange(torn.Turns, 1, turns);

        byte[] flipped = [.. whole];
        flipped[^37] ^= 4;
        await File.WriteAllBytesAsync(file, flipped);
        var damaged = Replay();
        Assert.Contains($"{file}, offset ", damaged.Damage, StringComparison.Ordinal);
        Assert.Contains("a chunk is damaged", damaged.Damage, StringComparison.Ordinal);

        flipped = [.. whole];
        flipped[200] ^= 1; // in the opening
        await File.WriteAllBytesAsync(file, flipped);
        Assert.Contains($"{file}, offset 96", Assert.Throws<RecordException>(() => Replay()).Message, StringComparison.Ordinal);
    }

    /// <summary>An opening copies whole buffers, also what they were used for last.</summary>
    [Theory]
    [InlineData(0), InlineData(20), InlineData(60), InlineData(120)]
    public async Task No_password_that_came_before_an_opening_stands_in_it(int rest)
    {
        var member = Start();
        using (await Live(member, 3, rest))
        {
            Assert.True(
                SpinWait.SpinUntil(
                    () => Directory.GetFiles(Record, "*.record") is [var only] && new FileInfo(only).Length > 0,
                    TimeSpan.FromSeconds(30)
                ),
                "no opening"
            );
            await member.DisposeAsync();
        }
        using var record = new RecordReader(Record, RecordKeys.Read(Path.Combine(_root, "data", "record.key")));
        string opening = Encoding.Latin1.GetString(record.Opening().Span);
        int at = opening.IndexOf("SESAME", StringComparison.Ordinal);
        Assert.True(at < 0, at < 0 ? "" : opening[Math.Max(0, at - 400)..Math.Min(opening.Length, at + 300)]);
    }

    [Fact]
    public async Task Another_key_opens_nothing()
    {
        var member = Start();
        using (await Live(member, 1))
            await member.DisposeAsync();
        string key = Path.Combine(_root, "other.key");
        await File.WriteAllBytesAsync(key, new byte[32]);
        Assert.Contains(
            "the key is wrong",
            Assert.Throws<RecordException>(() => MemberReplay.Run(Record, key)).Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>More than a ring holds: the oldest segments go, and the replay begins at an opening in the member's mid-life.</summary>
    [Fact]
    public async Task The_ring_lets_the_oldest_segments_go()
    {
        var member = Start("memory", recordSize: 64 * 1024 * 1024, groups: "orders=1");
        using (var client = await Live(member, 10))
        {
            await using var typed = QuorateClient.Create(member.ZooKeeper); // its channels are part of every later state image
            var counter = typed.GetGroup("orders").GetCounter("n");
            await counter.IncrementAsync();

            // 200 KB each, and no state: a read of a node that is not there.
            var asking = BenchConnection.Open(Address.Parse(member.ZooKeeper, out _)!.Value).Socket;
            var w = new ByteWriter();
            RawRequests.Get(w, 1, Encoding.ASCII.GetBytes("/" + new string('n', 200_000)));
            var reply = new byte[64];
            for (int i = 0; i < 500; i++)
            {
                asking.Send(w.Written);
                Assert.Equal(20, asking.Receive(reply));
                // The recorder's thread gives way to everybody: when too much waits for it, a gap is right, and not what is looked for here.
                if (i == 250)
                    Assert.True(
                        SpinWait.SpinUntil(
                            () => Directory.GetFiles(Record, "*.record").Sum(s => new FileInfo(s).Length) > 40_000_000,
                            TimeSpan.FromSeconds(60)
                        )
                    );
            }
            asking.Dispose();
            Assert.Equal(2, await counter.IncrementAsync());
            await member.DisposeAsync();
        }
        string[] segments = Directory.GetFiles(Record, "*.record");
        Assert.DoesNotContain(segments, s => s.EndsWith("000000000001.record", StringComparison.Ordinal));
        Assert.InRange(segments.Sum(s => new FileInfo(s).Length), 1, 64 * 1024 * 1024);
        var outcome = Replay();
        Assert.True(outcome.IsClean, outcome.Breach ?? outcome.Difference ?? outcome.Damage);
        Assert.True(outcome.Segments > 1);
        Assert.Equal("asked to", outcome.Ended);
        // A password came before this opening: nothing that the member keeps has held it, and be it as what a buffer was used for last.
        using var record = new RecordReader(Record, RecordKeys.Read(Path.Combine(_root, "data", "record.key")));
        Assert.DoesNotContain("SESAME", Encoding.Latin1.GetString(record.Opening().Span), StringComparison.Ordinal);
    }

#if MUTANTS
    /// <summary>The recorded member did right; the same inputs to one with a planted bug show it.</summary>
    [Fact]
    [Trait("Category", "Mutants")]
    public async Task A_planted_bug_is_found_by_the_replay_of_a_healthy_member()
    {
        var member = Start();
        using (await Live(member, 50))
            await member.DisposeAsync();
        Assert.True(Replay().IsClean);
        try
        {
            Mutants.Planted = Mutant.HeaderBehindLeftOut;
            Assert.False(Replay().IsClean, "it writes other bytes than the member did");
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
    }
#endif
}
