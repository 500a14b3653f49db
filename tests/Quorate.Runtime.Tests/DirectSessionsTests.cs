using System.Text;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Tests.Harness;

namespace Quorate.Runtime.Tests;

/// <summary>Direct clients at apply (pbft.md §5 N10, §17 H3 and H4): what counts of what they signed, whoever brings it and however often.</summary>
public class DirectSessionsTests
{
    private const int Timeout = 10_000;
    private static readonly PublicKey s_key = PublicKey.Of([.. Enumerable.Repeat((byte)7, PublicKey.Bytes)]);
    private readonly SessionStage _stage = new(1);
    private readonly SessionNode _node;
    private readonly DirectSessions _direct;

    public DirectSessionsTests()
    {
        _stage.Order();
        _node = _stage[1];
        _stage.Network.Until(() => _node.Sessions.Serving && _node.Sessions.Table.Settings.Length > 0);
        _stage.AllApplied();
        _direct = new DirectSessions(_node.Sessions);
    }

    private static Envelope Sign(long sequence, byte[] operation)
    {
        byte[] body = new ClientOperation(sequence, operation, s_key).Encode();
        return new Envelope(EnvelopeKind.Direct, s_key.Number, Digest.Of(body), body);
    }

    private static Envelope Write(long sequence, string what) =>
        Sign(sequence, DirectOperation.Of(DirectKind.Write, Encoding.UTF8.GetBytes(what)));

    private void Pass(int slots)
    {
        for (; slots > 0; slots--)
            _node.Sessions.BeginEntry(_stage.Append(EntryKind.Noop, []), 1);
    }

    private DirectAnswer? Order(Envelope envelope)
    {
        Pass(1);
        return _direct.Apply(envelope, 1_000, out _) is { } result ? DirectAnswer.Read(result) : null;
    }

    /// <summary>The client learns where the log stands, and opens. Returns both of its words, for whoever wants to say them again.</summary>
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
    public void What_is_asked_twice_is_done_once()
    {
        Open(1);
        Assert.True(Order(Write(3, "a"))!.Value.HasSession);
        Assert.Null(Order(Write(3, "a")));
        Assert.Equal(["a"], _node.Machine.Written);
    }

    /// <summary>A liar, or whoever listened on the way, brings everything that a client ever signed once more when its session is over.</summary>
    [Fact]
    public void Nobody_begins_a_session_again_with_its_clients_old_words()
    {
        Pass(Limits.PbftOpenWithinSlots); // so that no slot is near 0
        Envelope[] said = [.. Open(1), Write(3, "once"), Sign(4, DirectOperation.Of(DirectKind.Close))];
        foreach (var word in said[2..])
            Assert.NotNull(Order(word));
        for (int again = 0; again < 3; again++)
        {
            foreach (var word in said)
                Order(word);
            Pass(Limits.PbftOpenWithinSlots / 2);
        }
        Assert.Equal(["once"], _node.Machine.Written);
        Open(5);
        Assert.True(Order(Write(7, "anew"))!.Value.HasSession);
        Assert.Equal(["once", "anew"], _node.Machine.Written);
    }

    [Fact]
    public void Its_session_is_bound_to_its_key_and_to_no_member()
    {
        var other = _stage.Welcome(_node);
        Open(1);
        long session = _node.Sessions.Table.Sessions.Single(s => s.Id != other.Session).Id;
        var thief = new SessionClient(_node.Sessions);
        _node.Sessions.Attach(thief, session, new byte[16], Timeout);
        _stage.Network.Until(() => thief.Verdict is not null || thief.HungUp is not null);
        Assert.False(thief.Welcomed);
    }

    [Fact]
    public void It_comes_back_from_its_bytes()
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
