using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Speaks through the member that the client is connected to.</summary>
[Experimental("QUORATE001")]
internal sealed class ConnectedMessages(ConnectedClient client) : QuorateMessages
{
    private const int Batch = 4096;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    public override async Task PublishAsync<T>(string topic, T value, CancellationToken cancellationToken = default)
    {
        byte[] message = Arguments(topic, value, static _ => { });
        await new MessageCall(client, topic, MessageOperation.Publish, message)
            .RunAsync(client.Messaging.Words, client.OperationTimeout, cancellationToken).ConfigureAwait(false);
    }

    public override async Task SendAsync<T>(string topic, T value, string? to = null, CancellationToken cancellationToken = default)
    {
        ulong whom = NumberOf(to);
        byte[] message = Arguments(topic, value, w => w.UInt64(whom));
        byte[] answer = await new MessageCall(client, topic, MessageOperation.Send, message)
            .RunAsync(client.Messaging.Words, client.OperationTimeout, cancellationToken).ConfigureAwait(false);
        if (FailureOf(answer, topic, to, "subscribes to", default) is { } failure) throw failure;
    }

    public override async Task<TReply> AskAsync<TRequest, TReply>(
        string topic, TRequest request, string? to = null, TimeSpan? patience = null, CancellationToken cancellationToken = default)
    {
        var most = patience ?? s_patience;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(most, TimeSpan.Zero, nameof(patience));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(most, TimeSpan.FromDays(1), nameof(patience));
        ulong whom = NumberOf(to);
        byte[] question = Arguments(topic, request, w =>
        {
            w.UInt64(whom);
            w.Int32((int)Math.Ceiling(most.TotalMilliseconds));
        });
        byte[] answer = await new MessageCall(client, topic, MessageOperation.Ask, question)
            .RunAsync(client.Messaging.Questions, most + client.OperationTimeout, cancellationToken).ConfigureAwait(false);
        if (FailureOf(answer, topic, to, "answers to", most) is { } failure) throw failure;
        return client.Values.Read<TReply>(answer.AsSpan(1), RowsOf(topic)).Value;
    }

    public override async Task<IAsyncEnumerable<Message<T>>> SubscribeAsync<T>(string topic, CancellationToken cancellationToken = default)
    {
        client.Own.Of(topic); // looks at the name
        var subscription = new Subscription(client, topic, TopicRole.Subscriber, Batch);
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
        string topic, Func<TRequest, CancellationToken, Task<TReply>> handler, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(handler);
        client.Own.Of(topic);
        using var subscription = new Subscription(client, topic, TopicRole.Answerer, most: 1);
        while (true)
        {
            byte[] asked = await subscription.TakeAsync(isAhead: false, cancellationToken).ConfigureAwait(false);
            var (ticket, request) = Only(asked);
            var (end, reply) = await ReplyToAsync(topic, request, handler, cancellationToken).ConfigureAwait(false);
            await ReplyAsync(topic, ticket, end, reply, cancellationToken).ConfigureAwait(false);
        }
    }

    private async IAsyncEnumerable<Message<T>> ReadAsync<T>(
        Subscription subscription, DataRows topic, CancellationToken subscribed,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var ending = subscription;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(subscribed, cancellationToken);
        var heard = new HeardMessages();
        for (long position = 0; ;)
        {
            // Without a token whoever reads hears when no member answers for long.
            var token = subscribed.CanBeCanceled || cancellationToken.CanBeCanceled ? either.Token : default;
            byte[] answer = await subscription.TakeAsync(isAhead: true, token).ConfigureAwait(false);
            foreach (var message in Read<T>(answer, topic, heard, ref position)) yield return message;
        }
    }

    private static List<Message<T>> Read<T>(byte[] answer, DataRows topic, HeardMessages heard, ref long position)
    {
        var messages = new List<Message<T>>();
        var r = new ByteReader(answer);
        for (int left = r.Int32(); left > 0 && r.Ok; left--)
        {
            long missed = r.Int64(), time = r.Int64();
            r.UInt64();
            bool isNew = heard.IsNew(MessageName.Read(ref r));
            var value = r.Sized();
            if (!isNew) continue;
            position += missed + 1;
            messages.Add(new Message<T>(default!, position, DateTimeOffset.FromUnixTimeMilliseconds(time), missed)
            {
                Decoded = topic.Values.Read<T, long>(value, topic, "position", position),
            });
        }
        return messages;
    }

    private static (ulong Ticket, byte[] Request) Only(byte[] answer)
    {
        var r = new ByteReader(answer);
        r.Int32();
        r.Int64();
        r.Int64();
        ulong ticket = r.UInt64();
        MessageName.Read(ref r);
        return (ticket, r.Sized().ToArray());
    }

    private async Task<(MessageEnd End, byte[] Reply)> ReplyToAsync<TRequest, TReply>(
        string topic, byte[] request, Func<TRequest, CancellationToken, Task<TReply>> handler, CancellationToken cancellationToken)
    {
        try
        {
            var reply = await handler(client.Values.Read<TRequest>(request, RowsOf(topic)).Value, cancellationToken).ConfigureAwait(false);
            return (MessageEnd.Taken, ValueOf(topic, reply));
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            byte[] reason = Encoding.UTF8.GetBytes(failure.Message); // the member refuses a longer reply, which would end the answering
            return (MessageEnd.Failed, reason[..Math.Min(reason.Length, MessageLimits.MostBytes)]);
        }
    }

    private async Task ReplyAsync(string topic, ulong ticket, MessageEnd end, byte[] reply, CancellationToken cancellationToken)
    {
        var w = new ByteWriter(9 + reply.Length);
        w.UInt64(ticket);
        w.Byte((byte)end);
        w.Bytes(reply);
        try
        {
            await new MessageCall(client, topic, MessageOperation.Reply, w.Array)
                .RunAsync(client.Messaging.Words, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception lost) when (lost is QuorateOutcomeUnknownException or QuorateUnavailableException)
        {
            // Its member tells whoever asked that this client is gone.
            client.Log.Note(NoteKind.ClientWork, 1, $"a reply to a question of \"{topic}\" may be lost: {lost.Message}");
        }
    }

    /// <summary>What stands before the value, and the value.</summary>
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
        client.Own.Of(topic); // checks the name
        byte[] bytes = client.Values.BytesOf(value);
        return bytes.Length <= MessageLimits.MostBytes ? bytes : throw new ArgumentException(
            $"the message has {bytes.Length} bytes, and {MessageLimits.MostBytes} are the most: put it into a map, and send its key",
            nameof(value));
    }

    private DataRows RowsOf(string topic) => client.Own.RowsOf(PrimitiveKind.Topic, topic);

    /// <summary>As <see cref="QuoratePeer.Id"/> has it: a member's in decimals, a client's in hexadecimals.</summary>
    private static ulong NumberOf(string? to)
    {
        if (to is null) return 0;
        if (to.Length <= 3 && byte.TryParse(to, NumberStyles.None, CultureInfo.InvariantCulture, out byte member) && member > 0)
            return member;
        return ulong.TryParse(to, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) && id > byte.MaxValue ? id
            : throw new ArgumentException($"\"{to}\" is no QuoratePeer.Id", nameof(to));
    }

    private static Exception? FailureOf(byte[] answer, string topic, string? to, string does, TimeSpan patience)
    {
        string where = to is null ? "" : $" at {to}";
        return (MessageEnd)answer[0] switch
        {
            MessageEnd.Taken => null,
            MessageEnd.Nobody => new QuorateUnavailableException($"nobody{where} {does} \"{topic}\" now, and nobody got the message"),
            MessageEnd.Crowded => new QuorateUnavailableException(
                $"whoever{where} {does} \"{topic}\" has too much to read, and the message was dropped"),
            MessageEnd.Gone => new QuorateOutcomeUnknownException(
                $"whoever had the message of \"{topic}\" is gone, and nobody knows how far he was"),
            MessageEnd.Late => new QuorateOutcomeUnknownException(string.Create(CultureInfo.InvariantCulture,
                $"the message of \"{topic}\" was not answered{(patience > TimeSpan.Zero ? $" for {patience.TotalSeconds:0.###} s" : "")}")),
            MessageEnd.Failed => new QuorateException(
                $"whoever answers to \"{topic}\" failed: {Encoding.UTF8.GetString(answer.AsSpan(1))}"),
            _ => new QuorateException("the answer cannot be read: is the member of a later release?"),
        };
    }
}

/// <summary>A topic whose messages are stored nowhere.</summary>
[Experimental("QUORATE001")]
internal sealed class QuickTopic<T>(ConnectedMessages messages, string name) : QuorateTopic<T>
{
    public override string Name => name;

    public override Task PublishAsync(T value, CancellationToken cancellationToken = default) =>
        messages.PublishAsync(name, value, cancellationToken);

    public override Task<IAsyncEnumerable<Message<T>>> SubscribeAsync(CancellationToken cancellationToken = default) =>
        messages.SubscribeAsync<T>(name, cancellationToken);

    public override QuorateTopic<T> FencedBy(Fence fence) =>
        throw new NotSupportedException("no member decides about quick messages, so no fence can hold any up: take an ordered topic");

    /// <summary>Nobody reads what is stored, so there is nothing to choose.</summary>
    public override QuorateTopic<T> WithReads(ReadConsistency consistency) => this;

    /// <summary>Nothing is stored.</summary>
    public override Task DeleteAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;
}
