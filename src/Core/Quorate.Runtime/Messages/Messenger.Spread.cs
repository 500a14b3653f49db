using Quorate.Protocols.Broadcast;
using Quorate.Wire;

namespace Quorate.Runtime.Messages;

/// <summary>Sends messages to all members over broadcast trees (src/Core/Quorate.Protocols/Broadcast).</summary>
internal sealed partial class Messenger
{
    private readonly ArrivedMessages _arrived = new();
    private readonly TreeCore _tree = new(new TreeOptions());
    private readonly TreeOutbox _treeOutbox = new();
    private readonly ByteWriter _encoded = new(1024);

    private MessageId Broadcast(Topic? topic, byte[] message, int start)
    {
        // Without known listeners there is no sequence number. An unknown listener starts counting at the first message that it receives.
        BroadcastMessage.SetNumber(message, start, topic is null ? 0 : ++topic.BroadcastCount);
        _tree.Publish(_now, message, _treeOutbox);
        return new MessageId(_self.Value, _tree.Incarnation, _tree.State.Own.Next - 1);
    }

    private bool ReceiveTree(ReplicaId from, ref ByteReader r)
    {
        if (TreeCodec.Decode(r.Bytes(r.Remaining)) is not { } message)
            return false;
        _tree.Receive(_now, from, message, _treeOutbox);
        return true;
    }

    /// <summary>Sends the core's messages, and passes its deliveries to the local listeners.</summary>
    private void PollTree()
    {
        if (_tree.NextWake <= _now.Micros)
            _tree.Wake(_now, _treeOutbox);
        TreeMessage? encoded = null;
        for (int i = 0; i < _treeOutbox.Messages.Count; i++) // one that cannot be sent may lead to more
        {
            var (to, message) = _treeOutbox.Messages[i];
            if (message != encoded)
            {
                encoded = message;
                _encoded.Clear();
                _encoded.Byte((byte)MessageFrame.Tree);
                TreeCodec.Encode(message, _encoded);
            }
            if (!TrySendTreeMessage(to))
                _tree.Unsent(_now, to, message, _treeOutbox);
        }
        foreach (var delivery in _treeOutbox.Deliveries)
            Lost += _arrived.Add(delivery, QueueBudget);
        while (!_arrived.IsEmpty && MayStep())
            DeliverNextArrival();
        while (_order.TryRelease(_now, out var direct))
            TakeOne(direct);
        _treeOutbox.Clear();
        if (_encoded.Capacity > 64 * 1024)
            _encoded.Release();
    }

    private void DeliverNextArrival()
    {
        if (_arrived.IsEmpty)
            return;
        Meter.Spend(Work.Lookup);
        Deliver(_arrived.Take());
    }

    private bool TrySendTreeMessage(ReplicaId to)
    {
        if (!_routes.HasCapacity(to) || _routes.Begin(to) is not { } w)
            return false;
        w.Bytes(_encoded.Written);
        _routes.End(to);
        return true;
    }

    private void Deliver(in TreeDelivery delivery)
    {
        while (_order.TryRelease(_now, out var earlier))
            TakeOne(earlier);
        _order.OnDelivered(delivery.Source, delivery.Incarnation, delivery.Number);
        if (!BroadcastMessage.TryRead(delivery.Payload.Span, out var message))
            return;
        if (_topics.Find(new TopicKey(TopicRole.Subscriber, message.Topic)) is not { } topic)
            return;
        long missed = message.Number == 0 ? 0 : topic.MissedBefore(delivery.Source, delivery.Incarnation, message.Number);
        var name = new MessageId(delivery.Source.Value, delivery.Incarnation, delivery.Number);
        _queues.Add(topic, new QueuedMessage(delivery.Payload[message.Start..], message.Time, Missed: missed, Name: name));
    }
}
