using System.Collections.Concurrent;
using System.Text;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Long-polls a topic for at most <paramref name="max"/> messages or requests at a time. Each poll identifies the subscription, so a new
/// member learns of it immediately after a failover.
/// </summary>
internal sealed class Subscription(ConnectedClient client, string topic, TopicRole role, int max, bool toleratesLoss) : IDisposable
{
    private readonly ulong _number = client.Messaging.Subscribe(topic, toleratesLoss);
    private MessageCall? _call;
    private Task<byte[]>? _next;

    /// <summary>Completes when every member knows the subscription.</summary>
    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        await Poll(begins: true, cancellationToken).ConfigureAwait(false);
        _next = Poll(begins: false, cancellationToken);
    }

    /// <summary>Returns the next <see cref="MessageOperation.Take"/> response. With <paramref name="isAhead"/>, it polls again.</summary>
    public async Task<byte[]> TakeAsync(bool isAhead, CancellationToken cancellationToken)
    {
        _next ??= Poll(begins: false, cancellationToken);
        byte[] messages = await _next.WaitAsync(cancellationToken).ConfigureAwait(false);
        _next = isAhead ? Poll(begins: false, cancellationToken) : null;
        return messages;
    }

    public void Dispose()
    {
        client.Messaging.Unsubscribe(_number);
        _call?.Cancel(new CancellationToken(true));
        client.Root.TryPost(at => at.Core.Queries.Submit(new UnsubscribeQuery(topic, _number) { IsLinearizable = false }));
    }

    private Task<byte[]> Poll(bool begins, CancellationToken cancellationToken)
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
        w.Int32(max);
        return w.Written.ToArray();
    }

    /// <summary>A poll for messages, which may be repeated at another member.</summary>
    private sealed class TakeCall(ConnectedClient client, string topic, byte[] arguments)
        : MessageCall(client, topic, MessageOperation.Take, arguments)
    {
        protected internal override bool IsUnrepeatable => false;
    }

    /// <summary>Ends a subscription without waiting for the answer. A member that misses it sees the connection close.</summary>
    private sealed class UnsubscribeQuery(string topic, ulong number)
        : Query(MessageLimits.Kind, Encoding.UTF8.GetBytes(topic), (byte)MessageOperation.Leave)
    {
        protected internal override bool WaitsForSeenVersion => false;

        protected internal override bool IsUnrepeatable => true;

        protected internal override void Write(ByteWriter into) => into.UInt64(number);

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest) { }

        protected internal override void OnUnavailable(string reason) { }
    }
}

/// <summary>Holds a client's message windows and subscription numbers.</summary>
internal sealed class Messaging
{
    private readonly ConcurrentDictionary<ulong, string> _lossSensitiveTopics = new();
    private long _number;

    /// <summary>Gets the window for published messages and replies, which the member acknowledges promptly.</summary>
    public MessageWindow Messages { get; } = new(MessageLimits.AheadBytes, MessageLimits.AheadMessages);

    /// <summary>Gets the window for messages to one subscriber, which stay open for seconds if the subscriber's member stalls.</summary>
    public MessageWindow Sends { get; } = new(MessageLimits.AheadBytes, MessageLimits.AheadMessages);

    /// <summary>Returns the window in which messages to the topic wait, if any. Later ones must follow them to stay in order.</summary>
    public MessageWindow? FindWaiting(string topic) =>
        Sends.HasWaiting(topic) ? Sends
        : Messages.HasWaiting(topic) ? Messages
        : null;

    /// <summary>Gets the window for requests, which stay open until their replies arrive.</summary>
    public MessageWindow Requests { get; } = new(MessageLimits.OpenBytes, MessageLimits.OpenQueries);

    /// <inheritdoc cref="OwnMember.FindSubscribedTopic"/>
    public string? FindSubscribedTopic() => _lossSensitiveTopics.FirstOrDefault().Value;

    /// <summary>Returns the number of a new subscription.</summary>
    public ulong Subscribe(string topic, bool toleratesLoss)
    {
        ulong number = (ulong)Interlocked.Increment(ref _number);
        if (!toleratesLoss)
            _lossSensitiveTopics[number] = topic;
        return number;
    }

    public void Unsubscribe(ulong number) => _lossSensitiveTopics.TryRemove(number, out _);
}
