using Quorate.Protocols.Pbft;
using Digest = Quorate.Protocols.Pbft.Digest;

namespace Quorate.Protocols.Tests.Pbft;

/// <summary>Tests the direct client (C99 §4.1; pbft.md §7).</summary>
public class PbftClientTests
{
    private static readonly Electorate s_members = new(
        0,
        0,
        new ClusterConfiguration(Enumerable.Range(1, 4).Select(i => new ConfiguredMember(new ReplicaId((byte)i), (ulong)i, true, "")))
    );
    private static readonly PublicKey s_key = PublicKey.Of([.. Enumerable.Repeat((byte)7, PublicKey.Bytes)]);
    private readonly Outbox _outbox = new();
    private readonly PbftClient _client = new(s_key, s_members, 1, new PbftClientOptions { TimeoutMicros = 100, MaxTimeoutMicros = 300 });

    private void Reply(int member, byte result, long sequence = 1, bool full = true) =>
        _client.Receive(
            new Instant(10, 0),
            s_members.Voters[member],
            new Reply(sequence, Digest.Of([result]), full ? new[] { result } : null),
            _outbox
        );

    private byte? Answer()
    {
        foreach (ref readonly var v in _outbox.Actions)
            if (v.Kind == OutboxActionKind.Answer)
                return v.Result.Span[0];
        return null;
    }

    private ClientRequest[] Sent()
    {
        var sent = new List<ClientRequest>();
        foreach (ref readonly var v in _outbox.Actions)
            if (v.Kind == OutboxActionKind.Send)
                sent.Add((ClientRequest)v.Message!);
        _outbox.Clear();
        return [.. sent];
    }

    [Fact]
    public void The_client_asks_all_members_and_accepts_two_equal_replies_of_four()
    {
        _client.Submit(default, 5, new byte[] { 1 }, _outbox);
        Assert.Equal(4, Sent().Length);
        Reply(0, 9);
        Reply(0, 9); // a duplicate does not count
        Assert.Null(Answer());
        Reply(1, 8);
        Assert.Null(Answer());
        Reply(2, 8, full: false);
        Assert.Equal((byte)8, Answer());
        Assert.True(_client.IsIdle);
    }

    [Fact]
    public void Two_equal_digests_are_no_answer_until_the_full_result_arrives()
    {
        _client.Submit(default, 5, default, _outbox);
        Reply(0, 8, full: false);
        Reply(1, 8, full: false);
        Assert.Null(Answer());
        Reply(1, 8);
        Assert.Equal((byte)8, Answer());
    }

    [Fact]
    public void A_result_that_is_not_its_digest_and_an_old_reply_count_for_nothing()
    {
        _client.Submit(default, 5, default, _outbox);
        _client.Receive(default, s_members.Voters[0], new Reply(1, Digest.Of([8]), new byte[] { 7 }), _outbox);
        Reply(1, 8, sequence: 0);
        Reply(2, 8);
        Assert.Null(Answer());
    }

    [Fact]
    public void The_client_retries_for_full_replies_with_doubling_timeouts()
    {
        _client.Submit(default, 5, default, _outbox);
        Assert.All(Sent(), r => Assert.False(r.InFull));
        Assert.Equal(100, _client.NextWake);
        _client.Wake(new Instant(100, 0), _outbox);
        Assert.All(Sent(), r => Assert.True(r.InFull));
        Assert.Equal(300, _client.NextWake);
        _client.Wake(new Instant(300, 0), _outbox);
        Assert.Equal(600, _client.NextWake);
    }

    [Fact]
    public void The_client_sends_one_request_at_a_time_with_increasing_numbers()
    {
        _client.Submit(default, 5, default, _outbox);
        _client.Submit(default, 6, default, _outbox);
        Assert.Equal(4, Sent().Length);
        Reply(0, 8);
        Reply(1, 8);
        Assert.Equal(2, _client.Sequence);
        Assert.Equal(4, Sent().Length);
    }

    // ---- Reads that bypass ordering (pbft.md §7.5)

    private static PbftClient Reading(Outbox outbox, bool reads = true)
    {
        var client = new PbftClient(
            s_key,
            s_members,
            1,
            new PbftClientOptions
            {
                TimeoutMicros = 100,
                MaxTimeoutMicros = 300,
                FastReads = true,
            }
        );
        client.Submit(default, 5, new byte[] { 1 }, outbox, reads);
        return client;
    }

    private void ReplyTo(PbftClient client, int member, byte? result, long number, uint configuration = 0) =>
        client.Receive(
            new Instant(10, 0),
            s_members.Voters[member],
            result is { } r
                ? new Reply(number, Digest.Of([r]), [r], configuration: configuration)
                : new Reply(number, default, null, configuration: configuration),
            _outbox
        );

    [Fact]
    public void A_fast_read_needs_a_quorum_and_takes_no_sequence_number()
    {
        var client = Reading(_outbox);
        ReplyTo(client, 0, 8, -1);
        ReplyTo(client, 1, 8, -1);
        Assert.Null(Answer());
        ReplyTo(client, 3, 8, -1);
        Assert.Equal(((byte)8, 0L, true), (Answer()!.Value, client.Sequence, client.WasFastRead));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_read_that_finds_no_quorum_is_ordered(bool inTime)
    {
        var client = Reading(_outbox);
        _outbox.Clear();
        ReplyTo(client, 0, 8, -1);
        ReplyTo(client, 1, 9, -1);
        Assert.Equal(0, _outbox.Actions.Length);
        if (inTime)
            ReplyTo(client, 2, null, -1); // member 2 has no result, so three equal replies are impossible
        else
            client.Wake(new Instant(25, 0), _outbox);
        Assert.Equal(1, client.Sequence);
        Assert.Equal(4, Sent().Length);
        ReplyTo(client, 3, 9, -1); // too late
        for (int i = 0; i < 3; i++)
            ReplyTo(client, i, 9, 1);
        Assert.Equal(((byte)9, false), (Answer()!.Value, client.WasFastRead));
    }

    /// <summary>
    /// §7.5 (1): if only f + 1 members had executed a write, a read could still accept the replies of a quorum that has not.
    /// </summary>
    [Fact]
    public void With_fast_reads_a_write_also_needs_a_quorum()
    {
        var client = Reading(_outbox, reads: false);
        ReplyTo(client, 0, 8, 1);
        ReplyTo(client, 1, 8, 1);
        Assert.Null(Answer());
        ReplyTo(client, 2, 8, 1);
        Assert.Equal((byte)8, Answer());
    }

    [Fact]
    public void Replies_from_another_configuration_count_once_the_client_knows_it()
    {
        var client = Reading(_outbox, reads: false);
        for (int i = 0; i < 3; i++)
            ReplyTo(client, i, 8, 1, configuration: 1);
        Assert.Equal((null, true), (Answer(), client.IsBehind));
        client.Follow(default, new Electorate(1, 40, s_members.Configuration), _outbox);
        for (int i = 0; i < 3; i++)
            ReplyTo(client, i, 8, 1, configuration: 1);
        Assert.Equal(((byte)8, false), (Answer()!.Value, client.IsBehind));
    }
}
