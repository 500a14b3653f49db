using System.Net.Sockets;
using System.Text;
using Quorate.Lab.Bench;
using Quorate.Runtime.Recorder;
using Quorate.Runtime.Recorder.Capture;
using Quorate.Runtime.Recorder.Doors;
using Quorate.Shell;

namespace Quorate.Cli.Tests;

/// <summary>
/// Tests that the flight recorder of a real member keeps its inputs, and that a replay gives the same outputs
/// (docs/internals/decisions/0011).
/// </summary>
[Trait("Tier", "Slow")]
public sealed class RecordTests : IAsyncLifetime
{
    private readonly EmbeddedCluster _cluster = new();

    private string Record => _cluster.PathOf("record");

    /// <summary>The segments of earlier runs.</summary>
    private string[] _earlier = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    private QuorateMember Start(string storage = "disk", long recordSize = 256L * 1024 * 1024, string groups = "")
    {
        var options = _cluster.Options("data");
        (options.Storage, options.Groups) = (storage, groups);
        (options.Record, options.RecordSize) = (Record, recordSize);
        if (Directory.Exists(Record))
            _earlier = Directory.GetFiles(Record, "*.record");
        return _cluster.Start(options);
    }

    /// <summary>Waits until the record of this run has started. Its opening needs a turn in which no segment is being created.</summary>
    private Task WaitForRecordAsync(QuorateMember member) =>
        _cluster.WaitUntilAsync(async () =>
        {
            await member.StatusAsync();
            return Directory.GetFiles(Record, "*.record").Except(_earlier).Any(file => new FileInfo(file).Length > 0);
        });

    /// <summary>
    /// Sends a workload after the delay or, without one, as soon as the record has started. Returns a client that is still connected.
    /// </summary>
    private async Task<Socket> SendWorkloadAsync(QuorateMember member, int writes, int? delayMillis = null)
    {
        await member.Serving.WaitAsync(TimeSpan.FromSeconds(60));
        if (delayMillis is int span)
            await Task.Delay(span);
        else
            await WaitForRecordAsync(member);
        var address = Address.Parse(member.ZooKeeper, out _)!.Value;
        using var client = BenchConnection.Open(address);
        Assert.Equal(0, client.Create("/recorded", "x"u8).Error);
        for (int i = 0; i < writes; i++)
            Assert.Equal(0, client.Set("/recorded"u8, Encoding.ASCII.GetBytes("value " + i)).Error);
        await member.StatusAsync();
        // This client sends a password, reads the number of open files, and stops in the middle of a request.
        var other = BenchConnection.Open(address);
        var w = new ByteWriter();
        w.Int32Big(0);
        w.Int32Big(-4);
        w.Int32Big(100);
        w.Int32Big(0);
        foreach (string text in new[] { "digest", "alice:OPEN-SESAME" })
        {
            w.Int32Big(text.Length);
            w.Bytes(Encoding.ASCII.GetBytes(text));
        }
        w.PatchInt32Big(0, w.Length - 4);
        other.Socket.Send(w.Written[..^9]);
        await Task.Delay(30);
        other.Socket.Send(w.Written[^9..]);
        Assert.True(other.Socket.Receive(new byte[64]) > 0);
        using (var fourLetter = new Socket(SocketType.Stream, ProtocolType.Tcp))
        {
            fourLetter.Connect(address.Host, address.Port);
            fourLetter.Send("mntr"u8);
            Assert.True(fourLetter.Receive(new byte[4096]) > 0);
        }
        other.Socket.Send([0, 0, 0, 40, 1]);
        return other.Socket;
    }

    private ReplayOutcome Replay(Action<string>? trace = null) => MemberReplay.Run(Record, "", trace);

    [Theory]
    [InlineData("disk")]
    [FullData("memory")]
    public async Task A_recorded_member_is_replayed_byte_for_byte(string storage)
    {
        var member = Start(storage);
        using (await SendWorkloadAsync(member, 200))
            await member.DisposeAsync();
        var outcome = Replay();
        Assert.True(outcome.IsClean, outcome.Breach ?? outcome.Difference ?? outcome.Damage);
        Assert.Equal("asked to", outcome.Ended);
        Assert.True(outcome.Turns > 200, $"{outcome.Turns} turns");
        Assert.True(outcome.Bytes > 200 * 80, $"{outcome.Bytes} bytes");
        Assert.Equal(0, outcome.Torn);
    }

    [Fact]
    public async Task A_restart_begins_a_new_record_whose_trace_lists_the_inputs()
    {
        for (int run = 0; run < 2; run++)
        {
            var member = Start();
            await member.Serving.WaitAsync(TimeSpan.FromSeconds(60));
            await WaitForRecordAsync(member);
            using (var client = BenchConnection.Open(Address.Parse(member.ZooKeeper, out _)!.Value))
                client.Create("/run" + run, "x"u8);
            await _cluster.WaitUntilAsync(async () => (await member.StatusAsync()).Connections == 0);
            await member.DisposeAsync();
        }
        var lines = new List<string>();
        var outcome = Replay(lines.Add);
        Assert.True(outcome.IsClean, outcome.Breach ?? outcome.Difference ?? outcome.Damage);
        Assert.Equal(1, outcome.Segments);
        Assert.Contains(lines, l => l.Contains("accepted c1 from 127.0.0.1:", StringComparison.Ordinal));
        Assert.Contains(lines, l => l.Contains("the other end closed (Closed)", StringComparison.Ordinal));
        Assert.Contains(lines, l => l.Contains("asked: Retire", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_record_contains_no_password_and_only_its_owner_can_read_it()
    {
        var member = Start();
        using (await SendWorkloadAsync(member, 3))
            await member.DisposeAsync();
        foreach (string file in Directory.GetFiles(Record).Append(_cluster.PathOf("data/record.key")))
        {
            if (!OperatingSystem.IsWindows())
                Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
            string bytes = Encoding.Latin1.GetString(File.ReadAllBytes(file));
            foreach (string secret in new[] { "OPEN-SESAME", "alice", "/recorded", "value 1" })
                Assert.DoesNotContain(secret, bytes, StringComparison.Ordinal);
        }
        // Credentials are also absent from the decrypted record.
        using var record = new RecordReader(Record, RecordKeys.Read(_cluster.PathOf("data/record.key")));
        var all = new StringBuilder();
        all.Append(Encoding.Latin1.GetString(record.Opening().Span));
        for (var piece = record.Piece(); piece.Length > 0; piece = record.Piece())
            all.Append(Encoding.Latin1.GetString(piece.Span));
        Assert.Contains("value 1", all.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("OPEN-SESAME", all.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("SESAME", all.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_flipped_bit_is_reported_and_a_torn_tail_is_tolerated()
    {
        var member = Start();
        using (await SendWorkloadAsync(member, 200))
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

    /// <summary>An opening copies whole buffers, including their stale contents.</summary>
    [Theory]
    [InlineData(0), FullData(20), InlineData(60), FullData(120)]
    public async Task An_opening_contains_no_password_that_was_received_before_it(int delayMillis)
    {
        var member = Start();
        using (await SendWorkloadAsync(member, 3, delayMillis))
        {
            await _cluster.WaitUntilAsync(() => Directory.GetFiles(Record, "*.record") is [var only] && new FileInfo(only).Length > 0);
            await member.DisposeAsync();
        }
        using var record = new RecordReader(Record, RecordKeys.Read(_cluster.PathOf("data/record.key")));
        string opening = Encoding.Latin1.GetString(record.Opening().Span);
        int at = opening.IndexOf("SESAME", StringComparison.Ordinal);
        Assert.True(at < 0, at < 0 ? "" : opening[Math.Max(0, at - 400)..Math.Min(opening.Length, at + 300)]);
    }

    [Fact]
    public async Task Another_key_cannot_open_the_record()
    {
        var member = Start();
        using (await SendWorkloadAsync(member, 1))
            await member.DisposeAsync();
        string key = _cluster.PathOf("other.key");
        await File.WriteAllBytesAsync(key, new byte[32]);
        Assert.Contains(
            "the key is wrong",
            Assert.Throws<RecordException>(() => MemberReplay.Run(Record, key)).Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>Records more than the size limit. The oldest segments are deleted, and the replay starts at a later opening.</summary>
    [Fact]
    public async Task The_oldest_segments_are_deleted_at_the_size_limit()
    {
        var member = Start("memory", recordSize: 64 * 1024 * 1024, groups: "orders=1");
        using (var client = await SendWorkloadAsync(member, 10))
        {
            await using var typed = QuorateClient.Create(member.ZooKeeper); // its channels are part of every later state image
            var counter = typed.GetGroup("orders").GetCounter("n");
            await counter.IncrementAsync();

            // Each request has 200 KB and changes no state, because it reads a missing node.
            var reader = BenchConnection.Open(Address.Parse(member.ZooKeeper, out _)!.Value).Socket;
            var w = new ByteWriter();
            RawRequests.Get(w, 1, Encoding.ASCII.GetBytes("/" + new string('n', 200_000)));
            var reply = new byte[64];
            for (int i = 0; i < 500; i++)
            {
                reader.Send(w.Written);
                Assert.Equal(20, reader.Receive(reply));
                // The recorder's thread has a low priority. If its backlog grows too large, it leaves a gap, which this test must avoid.
                if (i == 250)
                    await _cluster.WaitUntilAsync(() =>
                        Directory.GetFiles(Record, "*.record").Sum(s => new FileInfo(s).Length) > 40_000_000
                    );
            }
            reader.Dispose();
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
        // A password was received before this opening. Neither the member's state nor a stale buffer may contain it.
        using var record = new RecordReader(Record, RecordKeys.Read(_cluster.PathOf("data/record.key")));
        Assert.DoesNotContain("SESAME", Encoding.Latin1.GetString(record.Opening().Span), StringComparison.Ordinal);
    }

#if MUTANTS
    /// <summary>Replays the inputs of a correct member with a planted bug.</summary>
    [Fact]
    [Trait("Category", "Mutants")]
    public async Task A_planted_bug_is_found_by_the_replay_of_a_healthy_member()
    {
        var member = Start();
        using (await SendWorkloadAsync(member, 50))
            await member.DisposeAsync();
        PlantedBug.AssertCaught(Mutant.HeaderBehindLeftOut, () => Assert.True(Replay().IsClean));
    }
#endif
}
