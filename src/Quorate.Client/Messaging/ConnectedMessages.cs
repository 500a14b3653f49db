using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Sends and receives messages through the connected member.</summary>
internal sealed class ConnectedMessages(ConnectedClient client) : QuorateMessages
{
    private const int Batch = 4096;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private TimeSpan? Timeout { get; init; }

    private bool ToleratesLoss { get; init; }

    public ConnectedMessages WithTimeout(TimeSpan timeout) => new(client) { Timeout = timeout, ToleratesLoss = ToleratesLoss };

    public override QuorateMessages WithLossTolerance() => new ConnectedMessages(client) { Timeout = Timeout, ToleratesLoss = true };

    public override async Task PublishAsync<T>(string topic, T value, CancellationToken cancellationToken = default)
    {
        byte[] message = Arguments(topic, value, static _ => { });
        client.DefaultGroup.Deliveries.Sending(Delivery.Messages, topic);
        await new MessageCall(client, topic, MessageOperation.Publish, message)
            .RunAsync(client.Messaging.Messages, Timeout ?? client.OperationTimeout, cancellationToken)
            .ConfigureAwait(false);
    }

    public override async Task SendAsync<T>(string topic, T value, string? to = null, CancellationToken cancellationToken = default)
    {
        ulong recipient = NumberOf(to);
        byte[] message = Arguments(topic, value, w => w.UInt64(recipient));
        byte[] answer = await new MessageCall(client, topic, MessageOperation.Send, message)
            .RunAsync(client.Messaging.Sends, client.OperationTimeout, cancellationToken)
            .ConfigureAwait(false);
        if (FailureOf(answer, topic, to, "subscriber", default) is { } failure)
            throw failure;
    }

    public override async Task<TReply> AskAsync<TRequest, TReply>(
        string topic,
        TRequest request,
        string? to = null,
        TimeSpan? patience = null,
        CancellationToken cancellationToken = default
    )
    {
        var max = patience ?? s_timeout;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(max, TimeSpan.Zero, nameof(patience));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(max, TimeSpan.FromDays(1), nameof(patience));
        ulong recipient = NumberOf(to);
        byte[] query = Arguments(topic, request, w =>
        {
            w.UInt64(recipient);
            w.Int32((int)Math.Ceiling(max.TotalMilliseconds));
        });
        byte[] answer = await new MessageCall(client, topic, MessageOperation.Ask, query)
            .RunAsync(client.Messaging.Requests, max + client.OperationTimeout, cancellationToken)
            .ConfigureAwait(false);
        if (FailureOf(answer, topic, to, "handler", max) is { } failure)
            throw failure;
        return client.Values.Read<TReply>(answer.AsSpan(1), RowsOf(topic)).Value;
    }

    public override async Task<IAsyncEnumerable<Message<T>>> SubscribeAsync<T>(string topic, CancellationToken cancellationToken = default)
    {
        client.DefaultGroup.PartitionOf(topic); // checks the name
        client.DefaultGroup.Deliveries.Receiving(Delivery.Messages, topic);
        var subscription = new Subscription(client, topic, TopicRole.Subscriber, Batch, ToleratesLoss);
        try
        {
            await subscription.BeginAsync(cancellationToken).ConfigureAwait(false);
            return ReadAsync<T>(subscription, RowsOf(topic), cancellationToken);
        }
        catch
        {
            subscription.Dispose();
            throw;
        }
    }

    public override async Task AnswerAsync<TRequest, TReply>(
        string topic,
        Func<TRequest, CancellationToken, Task<TReply>> handler,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(handler);
        var partition = client.DefaultGroup.PartitionOf(topic);
        await ClientShortage
            .RunAsync(partition, () => AnswerAllAsync(topic, handler, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
    }

    private async Task AnswerAllAsync<TRequest, TReply>(
        string topic,
        Func<TRequest, CancellationToken, Task<TReply>> handler,
        CancellationToken cancellationToken
    )
    {
        using var subscription = new Subscription(client, topic, TopicRole.Answerer, max: 1, ToleratesLoss);
        while (true)
        {
            byte[] asked = await subscription.TakeAsync(isAhead: false, cancellationToken).ConfigureAwait(false);
            var (ticket, request) = ReadSingleRequest(asked);
            var (end, reply) = await ReplyToAsync(topic, request, handler, cancellationToken).ConfigureAwait(false);
            await ReplyAsync(topic, ticket, end, reply, cancellationToken).ConfigureAwait(false);
        }
    }

    private async IAsyncEnumerable<Message<T>> ReadAsync<T>(
        Subscription subscription,
        DataRows topic,
        CancellationToken subscribed,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        using var ending = subscription;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(subscribed, cancellationToken);
        var duplicates = new MessageDeduplicator();
        for (long position = 0; ; )
        {
            // Without a token, the reader gets an exception when no member answers for the session timeout.
            var token = subscribed.CanBeCanceled || cancellationToken.CanBeCanceled ? either.Token : default;
            byte[] answer = await subscription.TakeAsync(isAhead: true, token).ConfigureAwait(false);
            foreach (var message in Read<T>(answer, topic, duplicates, ref position))
                yield return message;
        }
    }

    private static List<Message<T>> Read<T>(byte[] answer, DataRows topic, MessageDeduplicator duplicates, ref long position)
    {
        var messages = new List<Message<T>>();
        var r = new ByteReader(answer);
        for (int left = r.Int32(); left > 0 && r.Ok; left--)
        {
            long missed = r.Int64();
            long time = r.Int64();
            r.UInt64();
            bool isNew = duplicates.IsNew(MessageId.Read(ref r));
            var value = r.Sized();
            if (!isNew)
                continue;
            position += missed + 1;
            messages.Add(
                new Message<T>(default!, position, DateTimeOffset.FromUnixTimeMilliseconds(time), missed)
                {
                    Decoded = topic.Values.Read<T, long>(value, topic, "position", position),
                }
            );
        }
        return messages;
    }

    private static (ulong Ticket, byte[] Request) ReadSingleRequest(byte[] answer)
    {
        var r = new ByteReader(answer);
        r.Int32();
        r.Int64();
        r.Int64();
        ulong ticket = r.UInt64();
        MessageId.Read(ref r);
        return (ticket, r.Sized().ToArray());
    }

    private async Task<(MessageOutcome End, byte[] Reply)> ReplyToAsync<TRequest, TReply>(
        string topic,
        byte[] request,
        Func<TRequest, CancellationToken, Task<TReply>> handler,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var reply = await handler(client.Values.Read<TRequest>(request, RowsOf(topic)).Value, cancellationToken).ConfigureAwait(false);
            return (MessageOutcome.Taken, ValueOf(topic, reply));
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            byte[] reason = Encoding.UTF8.GetBytes(failure.Message); // the member refuses a longer reply, which would end the answering
            return (MessageOutcome.Failed, reason[..Math.Min(reason.Length, MessageLimits.MaxBytes)]);
        }
    }

    private async Task ReplyAsync(string topic, ulong ticket, MessageOutcome end, byte[] reply, CancellationToken cancellationToken)
    {
        var w = new ByteWriter(9 + reply.Length);
        w.UInt64(ticket);
        w.Byte((byte)end);
        w.Bytes(reply);
        try
        {
            await new MessageCall(client, topic, MessageOperation.Reply, w.Array)
                .RunAsync(client.Messaging.Messages, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (Exception lost) when (lost is QuorateOutcomeUnknownException or QuorateUnavailableException)
        {
            // The member notifies the requester that this client is gone.
            client.Log.Log(
                LogEvent.ClientWork,
                Severity.Info,
                $"a reply to a request on the topic \"{topic}\" may be lost: {lost.Message}"
            );
        }
    }

    /// <summary>Encodes a request's header followed by the value.</summary>
    private byte[] Arguments<T>(string topic, T value, Action<ByteWriter> before)
    {
        byte[] bytes = ValueOf(topic, value);
        var w = new ByteWriter(12 + bytes.Length);
        before(w);
        w.Bytes(bytes);
        return w.Written.ToArray();
    }

    private byte[] ValueOf<T>(string topic, T value)
    {
        client.DefaultGroup.PartitionOf(topic); // checks the name
        byte[] bytes = client.Values.BytesOf(value);
        return bytes.Length <= MessageLimits.MaxBytes
            ? bytes
            : throw new ArgumentException(
                $"The message has {bytes.Length} bytes. The limit is {MessageLimits.MaxBytes}. Store the data in a map and send its key.",
                nameof(value)
            );
    }

    private DataRows RowsOf(string topic) => client.DefaultGroup.RowsOf(PrimitiveKind.Topic, topic);

    /// <summary>Parses a <see cref="QuoratePeer.Id"/>, which is decimal for a member and hexadecimal for a client.</summary>
    private static ulong NumberOf(string? to)
    {
        if (to is null)
            return 0;
        if (to.Length <= 3 && byte.TryParse(to, NumberStyles.None, CultureInfo.InvariantCulture, out byte member) && member > 0)
            return member;
        return ulong.TryParse(to, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) && id > byte.MaxValue
            ? id
            : throw new ArgumentException($"\"{to}\" is not a valid QuoratePeer.Id.", nameof(to));
    }

    private static string After(TimeSpan timeout) =>
        timeout > TimeSpan.Zero ? FormattableString.Invariant($" after {timeout.TotalSeconds:0.###} s") : "";

    private static Exception? FailureOf(byte[] answer, string topic, string? to, string role, TimeSpan timeout)
    {
        string where = to is null ? "" : $" at {to}";
        return (MessageOutcome)answer[0] switch
        {
            MessageOutcome.Taken => null,
            MessageOutcome.Nobody => new QuorateUnavailableException(
                $"The topic \"{topic}\" has no {role}{where}. The message was not delivered."
            ),
            MessageOutcome.Crowded => new QuorateUnavailableException(
                $"The {role} of the topic \"{topic}\"{where} has a full buffer. The message was dropped."
            ),
            MessageOutcome.Gone => new QuorateOutcomeUnknownException(
                $"The {role} of the topic \"{topic}\" disconnected. It may or may not have processed the message."
            ),
            MessageOutcome.Late => new QuorateOutcomeUnknownException(
                $"The request to the topic \"{topic}\" timed out{After(timeout)}. The {role} may or may not have processed it."
            ),
            MessageOutcome.Failed => new QuorateException(
                $"The handler of the topic \"{topic}\" failed: {Encoding.UTF8.GetString(answer.AsSpan(1))}"
            ),
            _ => new QuorateException("Cannot parse the member's response. The member may run a newer release."),
        };
    }
}

/// <summary>Implements a topic whose messages are not stored.</summary>
internal sealed class QuickTopic<T>(ConnectedMessages messages, string name) : QuorateTopic<T>
{
    public override string Name => name;

    public override Task PublishAsync(T value, CancellationToken cancellationToken = default) =>
        messages.PublishAsync(name, value, cancellationToken);

    public override Task<IAsyncEnumerable<Message<T>>> SubscribeAsync(CancellationToken cancellationToken = default) =>
        messages.SubscribeAsync<T>(name, cancellationToken);

    public override IAsyncEnumerable<WatchEvent<Message<T>>> WatchEventsAsync(
        WatchPosition? after = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException("A quick topic has no positions, because its messages are not stored. Use an ordered topic.");

    public override QuorateTopic<T> FencedBy(Fence fence) =>
        throw new NotSupportedException("A quick topic cannot be fenced, because its messages are not replicated. Use an ordered topic.");

    /// <summary>Has no effect, because a quick topic has no stored data to read.</summary>
    public override QuorateTopic<T> WithReads(ReadConsistency consistency) => this;

    public override QuorateTopic<T> WithTimeout(TimeSpan timeout) =>
        new QuickTopic<T>(messages.WithTimeout(DataRows.CheckTimeout(timeout)), name);

    public override Task DeleteAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;
}
