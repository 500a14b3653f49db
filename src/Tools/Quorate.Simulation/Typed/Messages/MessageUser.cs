using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.Messages;

/// <summary>
/// A caller that publishes, listens, sends requests and responds across reconnects, and sometimes reads slowly. After healing, it must
/// receive its own message and get a reply.
/// </summary>
internal sealed class MessageUser(ServedWorld world, TypedClient client, ulong seed) : ITypedUser
{
    private const int MaxOpen = 4;
    private static readonly byte[] s_topic = "news"u8.ToArray();
    private readonly MessageDeduplicator _heard = new();
    private readonly List<Take> _later = [];
    private Prng _prng = new(seed);
    private bool _listens,
        _answers,
        _finishing,
        _hearsItself,
        _isAnswered;
    private long _published,
        _since;
    private int _open;

    public long ActsAt { get; private set; }

    public bool Done => _finishing && _hearsItself && _isAnswered;

    public override string ToString() =>
        $"talks{(_hearsItself ? "" : ", and does not hear itself")}{(_isAnswered ? "" : ", and has no reply")}";

    public void Act(Instant now)
    {
        if (now.Micros < ActsAt)
            return;
        ActsAt = client.Core.IsClosed ? Instant.Never : now.Micros + 1_000 + _prng.Below(200_000);
        if (client.Core.IsClosed)
            return;
        foreach (var take in _later)
            client.Core.Queries.Submit(take);
        _later.Clear();
        if (!_listens)
            client.Core.Queries.Submit(new Take(this, TopicRole.Subscriber, now.Micros));
        if (!_answers)
            client.Core.Queries.Submit(new Take(this, TopicRole.Answerer, now.Micros));
        _listens = _answers = true;
        if (Done)
            return; // it keeps responding to the others
        if (_open < MaxOpen)
            client.Core.Queries.Submit(new Publish(this, ++_published));
        if (_open < MaxOpen && (_finishing || _prng.Chance(0.3)))
            client.Core.Queries.Submit(new RequestOperation(this, world.NextValue()));
    }

    public void Finish()
    {
        (_finishing, _hearsItself, _isAnswered, _since) = (true, false, false, _published);
        ActsAt = 0;
    }

    private void Receive(ref ByteReader r)
    {
        r.Int64(); // the number of missed messages
        r.Int64();
        ulong ticket = r.UInt64();
        bool isNew = _heard.IsNew(MessageId.Read(ref r));
        var value = new ByteReader(r.Sized());
        if (ticket != 0)
        {
            long query = value.Int64();
            world.Messages.Seen(query);
            client.Core.Queries.Submit(new Reply(this, ticket, -query));
            return;
        }
        var publisher = ((int)value.Int64(), value.Int64());
        long number = value.Int64();
        if (!isNew)
            return;
        world.Messages.Receive((client.Number, client.Connections), publisher, number);
        _hearsItself |= publisher.Item1 == client.Number && number > _since;
    }

    /// <summary>The base class of operations on the topic.</summary>
    private abstract class TopicOperation : Query
    {
        protected TopicOperation(MessageUser user, MessageOperation operation)
            : base(MessageLimits.Kind, s_topic, (byte)operation)
        {
            (User, IsLinearizable, WaitsIndefinitely) = (user, false, true);
            if (operation != MessageOperation.Take)
                user._open++;
        }

        protected MessageUser User { get; }
        protected internal override bool WaitsForSeenVersion => false;
        protected internal override bool IsUnrepeatable => true;

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
        {
            Check(code, ref rest);
            User._open--;
        }

        protected void Check(AnswerCode code, ref ByteReader rest)
        {
            if (code != AnswerCode.Done)
                throw new BreachException("AnswersFit", $"an operation of client {User.Number} on the topic failed: {code} {rest.Text()}");
        }

        protected internal override void OnUnavailable(string reason) => User._open--;

        protected internal override void OnConnectionLost(string reason) => User._open--;
    }

    /// <summary>Publishes a message.</summary>
    private sealed class Publish(MessageUser user, long number) : TopicOperation(user, MessageOperation.Publish)
    {
        protected internal override void Write(ByteWriter into)
        {
            into.Int64(User.Number);
            into.Int64(User.Connections);
            into.Int64(number);
        }
    }

    /// <summary>Sends a request and checks its reply.</summary>
    private sealed class RequestOperation(MessageUser user, long value) : TopicOperation(user, MessageOperation.Ask)
    {
        protected internal override void Write(ByteWriter into)
        {
            into.UInt64(0);
            into.Int32(1_000);
            into.Int64(value);
        }

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
        {
            base.OnReply(code, ref rest);
            if ((MessageOutcome)rest.Byte() != MessageOutcome.Taken)
                return;
            User.World.Messages.Replied(value, rest.Int64());
            User._isAnswered = true;
        }
    }

    /// <summary>Responds to a request.</summary>
    private sealed class Reply(MessageUser user, ulong ticket, long value) : TopicOperation(user, MessageOperation.Reply)
    {
        protected internal override void Write(ByteWriter into)
        {
            into.UInt64(ticket);
            into.Byte((byte)MessageOutcome.Taken);
            into.Int64(value);
        }
    }

    /// <summary>Repeatedly fetches the next messages, sometimes after a delay.</summary>
    private sealed class Take(MessageUser user, TopicRole role, long number) : TopicOperation(user, MessageOperation.Take)
    {
        protected internal override bool IsUnrepeatable => false;

        protected internal override void Write(ByteWriter into)
        {
            into.UInt64((ulong)number * 2 + (ulong)role % 2);
            into.Byte((byte)role);
            into.Bool(false);
            into.Int32(role == TopicRole.Answerer ? 1 : 10);
        }

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
        {
            Check(code, ref rest);
            for (int left = rest.Int32(); left > 0; left--)
                User.Receive(ref rest);
            if (!rest.Ok || !rest.AtEnd)
                throw new BreachException("AnswersFit", $"client {User.Number} cannot read its messages");
            User.GoOn(new Take(User, role, number));
        }

        protected internal override void OnUnavailable(string reason)
        {
            // The client was closed.
        }
    }

    private void GoOn(Take next)
    {
        if (!_finishing && _prng.Chance(0.1))
            _later.Add(next);
        else
            client.Core.Queries.Submit(next);
    }

    private ServedWorld World => world;
    private int Number => client.Number;
    private long Connections => client.Connections;
}
