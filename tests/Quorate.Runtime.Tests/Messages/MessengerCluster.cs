using System.Text;
using Quorate.Runtime.Messages;
using Quorate.Wire;

namespace Quorate.Runtime.Tests.Messages;

/// <summary>Links the messengers of several members by queues. Time advances only when a test advances it.</summary>
internal sealed class MessengerCluster
{
    private readonly Queue<(int From, int To, byte[] Frame)> _sent = new();
    private readonly Messenger[] _all;
    private readonly HashSet<int> _down = [];
    private long _micros = 1_000_000;

    public MessengerCluster(int count)
    {
        _all =
        [
            .. Enumerable
                .Range(1, count)
                .Select(i => new Messenger(Now, new Routes(this, i), new ReplicaId((byte)i), life: 1, checks: true)),
        ];
        for (int a = 1; a <= count; a++)
        for (int b = 1; b <= count; b++)
            if (a != b)
                Link(a, b);
        Run();
    }

    public Instant Now => new(_micros, _micros / 1000);

    public Messenger this[int member] => _all[member - 1];

    /// <summary>Gets the number of frames with messages that were sent to each member, excluding frames about subscriptions.</summary>
    public Dictionary<int, int> MessagesSent { get; } = [];

    /// <summary>Gets the number of all frames.</summary>
    public int Frames { get; private set; }

    /// <summary>Gets the members whose links have no capacity.</summary>
    public HashSet<int> Congested { get; } = [];

    /// <summary>Gets the members whose incoming frames are dropped.</summary>
    public HashSet<int> Unreachable { get; } = [];

    /// <summary>Gets the member to which each client is routed.</summary>
    public Dictionary<ulong, int> Places { get; } = [];

    public void Link(int a, int b, bool knowsMessages = true)
    {
        this[a].OnFacts(new ReplicaId((byte)b), knowsMessages);
        this[a].OnLinkUp(new ReplicaId((byte)b));
    }

    /// <summary>Stops a member without notice.</summary>
    public void Kill(int member)
    {
        _down.Add(member);
        for (int other = 1; other <= _all.Length; other++)
            if (other != member)
                this[other].OnLinkDown(new ReplicaId((byte)member));
    }

    public void Advance(long millis)
    {
        _micros += millis * 1000;
        Run();
    }

    /// <summary>Runs turns until no frame is in flight.</summary>
    public void Run()
    {
        for (int turn = 0; turn < 100; turn++)
        {
            foreach (var messenger in _all)
                messenger.BeginTurn(Now);
            for (int left = _sent.Count; left > 0; left--)
            {
                var (from, to, frame) = _sent.Dequeue();
                if (_down.Contains(to) || _down.Contains(from) || Unreachable.Contains(to))
                    continue;
                Assert.True(this[to].OnFrame(new ReplicaId((byte)from), frame));
            }
            foreach (var messenger in _all)
                messenger.Poll(Now);
            if (_sent.Count == 0 && turn > 0)
                return;
        }
        Assert.Fail("the messengers keep sending frames");
    }

    private sealed class Routes(MessengerCluster all, int self) : IMessageRoutes
    {
        private readonly ByteWriter _frame = new();

        public bool HasCapacity(ReplicaId to) => !all.Congested.Contains(to.Value);

        public ByteWriter? Begin(ReplicaId to)
        {
            _frame.Clear();
            return _frame;
        }

        public void End(ReplicaId to)
        {
            if (_frame.Array[0] is (byte)MessageFrame.Tree or (byte)MessageFrame.One)
                all.MessagesSent[to.Value] = all.MessagesSent.GetValueOrDefault(to.Value) + 1;
            all.Frames++;
            all._sent.Enqueue((self, to.Value, _frame.Written.ToArray()));
        }

        public ReplicaId MemberOf(ulong client) => new((byte)all.Places.GetValueOrDefault(client));

        public bool HasUnlinkedMembers => false;
    }
}

/// <summary>A client at one member of a <see cref="MessengerCluster"/>.</summary>
internal sealed class FakeMessageClient : IMessageConnection
{
    private readonly MessengerCluster _all;
    private readonly Messenger _at;
    private readonly Dictionary<long, string> _answers = [];
    private readonly HashSet<long> _takes = [];
    private readonly ByteWriter _answer = new();
    private long _question,
        _answered,
        _began;

    public FakeMessageClient(MessengerCluster all, int member, ulong peer = 0)
    {
        (_all, _at, Peer, Client) = (all, all[member], peer, new MessageClient(this));
        if (peer != 0)
            all.Places[peer] = member;
    }

    public MessageClient Client { get; }
    public ulong Peer { get; }
    public bool IsFull { get; set; }

    /// <summary>Gets the text of each received message, prefixed with "+N" if N messages were lost before it.</summary>
    public List<string> Received { get; } = [];

    public List<MessageId> Names { get; } = [];

    /// <summary>Gets the tickets of the received requests.</summary>
    public List<ulong> Tickets { get; } = [];

    public bool TryReserveOutput() => !IsFull;

    public ByteWriter Begin(long query, AnswerCode code)
    {
        _answer.Clear();
        _answer.Byte((byte)code);
        _answered = query;
        return _answer;
    }

    public void End()
    {
        if (_takes.Remove(_answered))
            RecordMessages();
        else
            _answers.Add(_answered, Encoding.UTF8.GetString(_answer.Written));
    }

    public long Publish(string topic, string text)
    {
        _at.Publish(Client, ++_question, topic, Encoding.UTF8.GetBytes(text));
        return _question;
    }

    public long Send(string topic, string text, ulong to = 0)
    {
        _at.Send(Client, ++_question, new TopicKey(TopicRole.Subscriber, topic), to, 0, Encoding.UTF8.GetBytes(text));
        return _question;
    }

    public long Ask(string topic, string text, int millis = 5_000, ulong to = 0)
    {
        _at.Send(Client, ++_question, new TopicKey(TopicRole.Answerer, topic), to, millis, Encoding.UTF8.GetBytes(text));
        return _question;
    }

    public void Reply(ulong ticket, string text) =>
        _at.Reply(Client, ++_question, ticket, MessageOutcome.Taken, Encoding.UTF8.GetBytes(text));

    /// <summary>Subscribes to a topic. Returns true if the subscription is confirmed.</summary>
    public bool Listen(string topic, TopicRole role = TopicRole.Subscriber)
    {
        _began = ++_question;
        _at.Take(Client, _began, new TopicKey(role, topic), new ReceiveOptions(1, true, 0));
        _all.Run();
        return HasBegun;
    }

    public bool HasBegun => _answers.ContainsKey(_began);

    /// <summary>Requests messages and records those that arrive. The request stays open if there are none.</summary>
    public void Take(string topic, TopicRole role = TopicRole.Subscriber, int most = 10_000)
    {
        _takes.Add(++_question);
        _at.Take(Client, _question, new TopicKey(role, topic), new ReceiveOptions(1, false, most));
        _all.Run();
    }

    public void Leave() => _at.Forget(Client);

    /// <summary>Returns the outcome of a message and the text of its reply, or null if it is still open.</summary>
    public (MessageOutcome End, string Text)? EndOf(long question) =>
        _answers.TryGetValue(question, out string? answer) ? ((MessageOutcome)answer[1], answer[2..]) : null;

    public bool IsPassedOn(long question) => _answers.ContainsKey(question);

    private void RecordMessages()
    {
        var r = new ByteReader(_answer.Written);
        r.Byte();
        for (int left = r.Int32(); left > 0; left--)
        {
            long missed = r.Int64();
            r.Int64();
            ulong ticket = r.UInt64();
            Names.Add(MessageId.Read(ref r));
            Received.Add((missed > 0 ? $"+{missed} " : "") + Encoding.UTF8.GetString(r.Sized()));
            if (ticket != 0)
                Tickets.Add(ticket);
        }
        Assert.True(r.Ok && r.AtEnd);
    }
}
