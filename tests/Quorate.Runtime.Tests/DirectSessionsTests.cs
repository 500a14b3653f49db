using System.Text;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests which signed operations of direct clients take effect, however often they are ordered (pbft.md §5 N10, §17 H3 and H4).
/// </summary>
public class DirectSessionsTests
{
    private const int Timeout = 10_000;
    private static readonly PublicKey s_key = PublicKey.Of([.. Enumerable.Repeat((byte)7, PublicKey.Bytes)]);
    private readonly SessionCluster _cluster = new(1);
    private readonly SessionNode _node;
    private readonly DirectSessions _direct;

    public DirectSessionsTests()
    {
        _cluster.BeginLeaderlessTerm();
        _node = _cluster[1];
        _cluster.Network.Until(() => _node.Sessions.Serving && _node.Sessions.Table.Settings.Length > 0);
        _cluster.AllApplied();
        _direct = new DirectSessions(_node.Sessions);
    }

    private static Envelope Sign(long sequence, byte[] operation)
    {
        byte[] body = new ClientOperation(sequence, operation, s_key).Encode();
        return new Envelope(EnvelopeKind.Direct, s_key.Number, Digest.Of(body), body);
    }

    private static Envelope Write(long sequence, string what) =>
        Sign(sequence, DirectOperation.Of(DirectKind.Write, Encoding.UTF8.GetBytes(what)));

    private void AddSlots(int slots)
    {
        for (; slots > 0; slots--)
            _node.Sessions.BeginBatch(_cluster.Append(EntryKind.Noop, []), 1);
    }

    private DirectAnswer? Order(Envelope envelope)
    {
        AddSlots(1);
        return _direct.Begin(envelope, 1_000) is { } call ? DirectAnswer.Read(_direct.Complete(call)) : null;
    }

    /// <summary>Learns the log's position and opens a session. Returns the signed requests, so that a test can replay them.</summary>
    private Envelope[] Open(long sequence)
    {
        var first = Sign(sequence, DirectOperation.Open(Timeout, 0));
        if (Order(first) is not { HasSession: false } refused)
            return [first];
        var second = Sign(sequence + 1, DirectOperation.Open(Timeout, refused.Number));
        Assert.True(Order(second)!.Value.HasSession);
        return [first, second];
    }

    [Fact]
    public void A_repeated_request_takes_effect_once()
    {
        Open(1);
        Assert.True(Order(Write(3, "a"))!.Value.HasSession);
        Assert.Null(Order(Write(3, "a")));
        Assert.Equal(["a"], _node.Machine.Written);
    }

    /// <summary>A Byzantine member or an eavesdropper replays everything that a client has signed, after its session has ended.</summary>
    [Fact]
    public void Replayed_requests_do_not_reopen_a_closed_session()
    {
        AddSlots(Limits.PbftOpenWithinSlots); // so that no slot is near 0
        Envelope[] requests = [.. Open(1), Write(3, "once"), Sign(4, DirectOperation.Of(DirectKind.Close))];
        foreach (var request in requests[2..])
            Assert.NotNull(Order(request));
        for (int again = 0; again < 3; again++)
        {
            foreach (var request in requests)
                Order(request);
            AddSlots(Limits.PbftOpenWithinSlots / 2);
        }
        Assert.Equal(["once"], _node.Machine.Written);
        Open(5);
        Assert.True(Order(Write(7, "anew"))!.Value.HasSession);
        Assert.Equal(["once", "anew"], _node.Machine.Written);
    }

    [Fact]
    public void A_direct_session_is_bound_to_its_key_and_cannot_be_attached_through_a_member()
    {
        var other = _cluster.OpenSession(_node);
        Open(1);
        long session = _node.Sessions.Table.Sessions.Single(s => s.Id != other.Session).Id;
        var attacker = new SessionClient(_node.Sessions);
        _node.Sessions.Attach(attacker, session, new byte[16], Timeout);
        _cluster.Network.Until(() => attacker.Verdict is not null || attacker.DisconnectReason is not null);
        Assert.False(attacker.IsAttached);
    }

    [Fact]
    public void Direct_sessions_survive_encoding()
    {
        Open(1);
        Order(Write(3, "a"));
        var w = new ByteWriter();
        _direct.Write(w);
        var restored = new DirectSessions(_node.Sessions);
        Assert.True(restored.Restore(w.Written));
        var again = new ByteWriter();
        restored.Write(again);
        Assert.Equal(w.Written.ToArray(), again.Written.ToArray());
        Assert.Equal(3, restored.Find(s_key.Number)!.Sequence);
    }
}
