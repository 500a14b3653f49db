using System.Text;
using Quorate.Runtime.Memory;
using Quorate.Runtime.Messages;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Connects one client to the member's <see cref="Messenger"/>: decodes its publications, requests, replies and subscriptions, and writes
/// the responses. Messages do not enter the log.
/// </summary>
internal sealed class ConnectionMessages(FramedConnection client, ConnectionPresence presence) : IMessageConnection
{
    private const string NotRelayed = "this member does not relay messages: use another member";

    private MessageClient? _state;
    private int _replyStart;

    /// <summary>Gets a value indicating whether messages are held back until the client has read more of its output.</summary>
    public bool IsLate { get; private set; }

    ulong IMessageConnection.Peer => presence.PeerId;

    bool IMessageConnection.TryReserveOutput()
    {
        if (client.AcceptsFrames)
            return true;
        IsLate = true;
        client.Shares.Backlog.Add(client);
        return false;
    }

    ByteWriter IMessageConnection.Begin(long query, AnswerCode code)
    {
        client.BeginOutput();
        _replyStart = client.BeginReply(query, code);
        return client.Out;
    }

    void IMessageConnection.End()
    {
        client.EndFrame(_replyStart);
        client.FlushOutput();
    }

    /// <summary>Handles a request. The reader is positioned after the primitive kind.</summary>
    /// <returns><see langword="false"/> if the request cannot be decoded.</returns>
    public bool Handle(long id, ref ByteReader r)
    {
        var name = r.Sized();
        var operation = (MessageOperation)r.Byte();
        if (r.Failed || name.Length is 0 or > PrimitiveRequest.MaxNameBytes)
            return false;
        if (client.Frontend.Cluster.Messages is not { } messenger)
        {
            client.RefuseFrame(ClientFrame.Ask, id, AnswerCode.Invalid, NotRelayed);
            return true;
        }
        _state ??= Attach(messenger);
        return operation is MessageOperation.Take or MessageOperation.Leave
            ? HandleSubscription(messenger, id, operation, name, ref r)
            : HandleSend(messenger, id, operation, Encoding.UTF8.GetString(name), ref r);
    }

    private MessageClient Attach(Messenger messenger)
    {
        var state = new MessageClient(this);

        presence.OnAnnounced = () => messenger.OnPeerAnnounced(state);
        return state;
    }

    private bool HandleSubscription(Messenger messenger, long id, MessageOperation operation, ReadOnlySpan<byte> topic, ref ByteReader r)
    {
        ulong number = r.UInt64();
        if (operation == MessageOperation.Leave)
        {
            if (r.Failed || !r.AtEnd)
                return false;
            if (_state!.Listeners.ContainsKey(number))
                client.Charges.Charge(-ClientMemory.SubscriptionBytes);
            messenger.Leave(_state, id, number);
            return true;
        }
        var role = (TopicRole)r.Byte();
        bool begins = r.Bool();
        int max = r.Int32();
        if (r.Failed || !r.AtEnd || !Enum.IsDefined(role))
            return false;
        bool isNew = !_state!.Listeners.ContainsKey(number) && _state.Listeners.Count < MessageClient.MaxListeners;
        if (isNew && !client.Charges.TryCharge(ClientFrame.Ask, id, MessageLimits.Kind, ClientMemory.SubscriptionBytes))
            return true;
        messenger.Take(_state, id, new TopicKey(role, Encoding.UTF8.GetString(topic)), new ReceiveOptions(number, begins, max));
        return true;
    }

    private bool HandleSend(Messenger messenger, long id, MessageOperation operation, string topic, ref ByteReader r)
    {
        ulong to = operation == MessageOperation.Publish ? 0 : r.UInt64();
        int millis = operation == MessageOperation.Ask ? r.Int32() : 0;
        var end = operation == MessageOperation.Reply ? (MessageOutcome)r.Byte() : default;
        if (r.Failed)
            return false;
        var message = r.Bytes(r.Remaining);
        switch (operation)
        {
            case MessageOperation.Publish:
                messenger.Publish(_state!, id, topic, message);
                break;
            case MessageOperation.Send:
                messenger.Send(_state!, id, new(TopicRole.Subscriber, topic), to, 0, message);
                break;
            case MessageOperation.Ask:
                messenger.Send(_state!, id, new(TopicRole.Answerer, topic), to, millis, message);
                break;
            case MessageOperation.Reply when end is MessageOutcome.Taken or MessageOutcome.Failed:
                messenger.Reply(_state!, id, to, end, message);
                break;
            default:
                client.RefuseFrame(ClientFrame.Ask, id, AnswerCode.Invalid, "this member does not support the operation: upgrade it");
                break;
        }
        return true;
    }

    /// <summary>Continues the delivery of messages that were held back.</summary>
    public void Resume()
    {
        if (!IsLate)
            return;
        IsLate = false;
        client.Frontend.Cluster.Messages!.Resume(_state!);
    }

    public void Close()
    {
        if (_state is not null)
            client.Frontend.Cluster.Messages!.Forget(_state);
    }
}
