using System.Text;
using Quorate.Runtime.Memory;
using Quorate.Runtime.Messages;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Messages between clients: what this one publishes, asks, answers and listens to. Nothing of that is in the log.</summary>
internal sealed partial class TypedConnection : IMessageLine
{
    private const string NobodyPassesOn = "this member passes no messages on: ask another one";

    private MessageClient? _messages; // most clients have none
    private bool _owesMessages;
    private int _reply;

    ulong IMessageLine.Peer => _peer;

    bool IMessageLine.TryGetRoom()
    {
        if (HasRoom) return true;
        _owesMessages = true;
        _shares.Backlog.Add(this);
        return false;
    }

    ByteWriter IMessageLine.Begin(long question, AnswerCode code)
    {
        BeginTurn();
        _reply = BeginReply(question, code);
        return Out;
    }

    void IMessageLine.End()
    {
        EndFrame(_reply);
        Flush();
    }

    /// <summary>False when it cannot be read. The reader stands behind the kind.</summary>
    private bool TakeMessage(long id, ref ByteReader r)
    {
        var name = r.Sized();
        var operation = (MessageOperation)r.Byte();
        if (r.Failed || name.Length is 0 or > SpaceRequest.MaxNameBytes) return false;
        if (_face.Cluster.Messages is not { } messenger)
        {
            RefuseFrame(ClientFrame.Ask, id, AnswerCode.Invalid, NobodyPassesOn);
            return true;
        }
        _messages ??= new MessageClient(this);
        return operation is MessageOperation.Take or MessageOperation.Leave ? Listen(messenger, id, operation, name, ref r)
            : Speak(messenger, id, operation, Encoding.UTF8.GetString(name), ref r);
    }

    private bool Listen(Messenger messenger, long id, MessageOperation operation, ReadOnlySpan<byte> topic, ref ByteReader r)
    {
        ulong number = r.UInt64();
        if (operation == MessageOperation.Leave)
        {
            if (r.Failed || !r.AtEnd) return false;
            if (_messages!.Listeners.ContainsKey(number)) Charge(-ClientMemory.SubscriptionBytes);
            messenger.Leave(_messages, id, number);
            return true;
        }
        var role = (TopicRole)r.Byte();
        bool begins = r.Bool();
        int most = r.Int32();
        if (r.Failed || !r.AtEnd || !Enum.IsDefined(role)) return false;
        bool isNew = !_messages!.Listeners.ContainsKey(number) && _messages.Listeners.Count < MessageClient.MostListeners;
        if (isNew && !TryCharge(ClientFrame.Ask, id, MessageLimits.Kind, ClientMemory.SubscriptionBytes)) return true;
        messenger.Take(_messages, id, new TopicKey(role, Encoding.UTF8.GetString(topic)), new Taking(number, begins, most));
        return true;
    }

    private bool Speak(Messenger messenger, long id, MessageOperation operation, string topic, ref ByteReader r)
    {
        ulong to = operation == MessageOperation.Publish ? 0 : r.UInt64();
        int millis = operation == MessageOperation.Ask ? r.Int32() : 0;
        var end = operation == MessageOperation.Reply ? (MessageEnd)r.Byte() : default;
        if (r.Failed) return false;
        var message = r.Bytes(r.Remaining);
        switch (operation)
        {
            case MessageOperation.Publish: messenger.Publish(_messages!, id, topic, message); break;
            case MessageOperation.Send: messenger.Send(_messages!, id, new(TopicRole.Subscriber, topic), to, 0, message); break;
            case MessageOperation.Ask: messenger.Send(_messages!, id, new(TopicRole.Answerer, topic), to, millis, message); break;
            case MessageOperation.Reply when end is MessageEnd.Taken or MessageEnd.Failed:
                messenger.Reply(_messages!, id, to, end, message);
                break;
            default:
                RefuseFrame(ClientFrame.Ask, id, AnswerCode.Invalid, "this member's release does not know that message: upgrade it");
                break;
        }
        return true;
    }

    /// <summary>It has read enough for more.</summary>
    private void GoOnWithMessages()
    {
        if (!_owesMessages) return;
        _owesMessages = false;
        _face.Cluster.Messages!.GoOn(_messages!);
    }

    private void LeaveMessages()
    {
        if (_messages is { } client) _face.Cluster.Messages!.Forget(client);
    }
}
