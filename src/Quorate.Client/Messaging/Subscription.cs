using System.Text;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// What a client listens to. It asks for messages again and again, and each question names the subscription: so another member that the
/// client goes to knows of it at once.
/// </summary>
/// <param name="client">Who listens.</param>
/// <param name="topic">To what.</param>
/// <param name="role">For messages, or for questions.</param>
/// <param name="most">Messages at a time.</param>
internal sealed class Subscription(ConnectedClient client, string topic, TopicRole role, int most) : IDisposable
{
    private readonly ulong _number = client.Messaging.NextNumber();
    private MessageCall? _call;
    private Task<byte[]>? _next;

    /// <summary>Returns when every member knows of it.</summary>
    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        await Ask(begins: true, cancellationToken).ConfigureAwait(false);
        _next = Ask(begins: false, cancellationToken);
    }

    /// <summary>The next messages, as <see cref="MessageOperation.Take"/> has them.</summary>
    /// <param name="isAhead">Asks for more at once, while the caller looks at these.</param>
    /// <param name="cancellationToken">Of the caller.</param>
    public async Task<byte[]> TakeAsync(bool isAhead, CancellationToken cancellationToken)
    {
        _next ??= Ask(begins: false, cancellationToken);
        byte[] messages = await _next.WaitAsync(cancellationToken).ConfigureAwait(false);
        _next = isAhead ? Ask(begins: false, cancellationToken) : null;
        return messages;
    }

    public void Dispose()
    {
        _call?.Cancel(new CancellationToken(true));
        client.Thread.TryPost(at => at.Core.Queries.Submit(new Farewell(topic, _number)));
    }

    private Task<byte[]> Ask(bool begins, CancellationToken cancellationToken)
    {
        _call = new TakeCall(client, topic, Arguments(begins));
        return _call.RunAsync(null, cancellationToken);
    }

    private byte[] Arguments(bool begins)
    {
        var w = new ByteWriter(16);
        w.UInt64(_number);
        w.Byte((byte)role);
        w.Bool(begins);
        w.Int32(most);
        return w.Written.ToArray();
    }

    /// <summary>May be asked at another member again.</summary>
    private sealed class TakeCall(ConnectedClient client, string topic, byte[] arguments)
        : MessageCall(client, topic, MessageOperation.Take, arguments)
    {
        protected internal override bool IsOnce => false;
    }

    /// <summary>Nobody waits for its answer: a member that does not hear it sees the connection end.</summary>
    private sealed class Farewell : Question
    {
        private readonly ulong _number;

        public Farewell(string topic, ulong number)
            : base(MessageLimits.Kind, Encoding.UTF8.GetBytes(topic), (byte)MessageOperation.Leave) =>
            (_number, IsLinearizable) = (number, false);

        protected internal override bool IsOfLog => false;

        protected internal override bool IsOnce => true;

        protected internal override void Write(ByteWriter into) => into.UInt64(_number);

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest) { }

        protected internal override void OnUnavailable(string reason) { }
    }
}

/// <summary>What a client has on its way to others.</summary>
internal sealed class Messaging
{
    private long _number;

    /// <summary>Messages, and replies: the member takes them soon.</summary>
    public MessageWindow Words { get; } = new(MessageLimits.AheadBytes, int.MaxValue);

    /// <summary>Questions, which wait for their replies.</summary>
    public MessageWindow Questions { get; } = new(MessageLimits.OpenBytes, MessageLimits.OpenQuestions);

    /// <summary>For a subscription.</summary>
    public ulong NextNumber() => (ulong)Interlocked.Increment(ref _number);
}
