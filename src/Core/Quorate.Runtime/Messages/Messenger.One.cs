using Quorate.Wire;

namespace Quorate.Runtime.Messages;

/// <summary>
/// Sends messages to a single listener, and requests with their replies, directly to the listener's member. A requester learns immediately
/// when that listener is gone. A request that the listener had not seen is sent to another one.
/// </summary>
internal sealed partial class Messenger
{
    /// <summary>The time allowed for reaching a listener's queue.</summary>
    private const int SendMillis = 10_000;

    /// <summary>The number of members to try, because a listener may just have left.</summary>
    private const int MaxTries = 8;

    /// <summary>The work of removing a request from its sorted tables.</summary>
    private const int RequestWork = 4 * Work.Change;

    private readonly SortedDictionary<ulong, UnicastRequest> _unicasts = [];
    private readonly SortedDictionary<ulong, PendingReply> _pendingReplies = [];
    private readonly SortedSet<(long Until, ulong Number)> _deadlines = [];
    private readonly Queue<Report> _reports = new();
    private readonly SendOrder _order = new();
    private ulong _number;

    /// <summary>Gets the number of local clients' requests that wait for their outcome.</summary>
    public int OpenCount => _unicasts.Count;

    private long NextExpiry => Math.Min(_order.NextWake, _deadlines.Count > 0 ? _deadlines.Min.Until : Instant.Never);

    /// <summary>Sends a message to one listener, and reports the outcome to the client.</summary>
    /// <param name="key">The topic. A listener in the role of answerer must reply.</param>
    /// <param name="to">0 for any listener, a member id below 256, or otherwise a client id.</param>
    /// <param name="millis">The timeout for the reply.</param>
    public void Send(MessageClient client, long query, in TopicKey key, ulong to, int millis, ReadOnlySpan<byte> value)
    {
        if (client.Queries == MessageLimits.OpenQueries * 2)
            client.Refuse(query, "this client has too many outstanding requests");
        else if (Admits(client, query, value.Length))
        {
            client.Queries++;
            byte[] message = value.ToArray();
            long until = _now.Micros + Math.Max(1, key.Role == TopicRole.Answerer ? millis : SendMillis) * Instant.MicrosPerMilli;
            _outgoing.Enqueue(
                new OutgoingMessage(client, query, key.Name, message, 0, new UnicastRequest(client, query, key, to, message, until))
            );
        }
    }

    /// <summary>Determines whether a message should still be delivered. A request is dropped once its sender has stopped waiting.</summary>
    public bool IsWanted(in QueuedMessage message) => message.Ticket == 0 || _pendingReplies.ContainsKey(message.Ticket);

    /// <summary>Accepts a client's reply. It is ignored unless the request was delivered to that client.</summary>
    public void Reply(MessageClient client, long query, ulong ticket, MessageOutcome end, ReadOnlySpan<byte> value)
    {
        if (value.Length > MessageLimits.MaxBytes)
        {
            client.Refuse(query, $"a reply can have at most {MessageLimits.MaxBytes} bytes, but this one has {value.Length}");
            return;
        }
        bool isRecipient = _pendingReplies.TryGetValue(ticket, out var reply) && reply.By.Client == client;
        Mutants.Swap(Mutant.MessageReplyOfAnybody, ref isRecipient, true);
        if (isRecipient)
            CompleteReply(ticket, end, value);
        client.Answer(query);
    }

    /// <summary>Handles a frame. Returns false if it is malformed.</summary>
    public bool OnFrame(ReplicaId from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        return (MessageFrame)r.Byte() switch
        {
            MessageFrame.Topics => _exchange.ReceiveTopics(from, ref r, Meter),
            MessageFrame.Known => _exchange.ReceiveKnown(from, ref r),
            MessageFrame.One => ReceiveOne(from, ref r),
            MessageFrame.End => ReceiveEnd(ref r),
            MessageFrame.Tree => ReceiveTree(from, ref r),
            MessageFrame.After => _order.Receive(from, ref r),
            _ => true, // of a later release
        };
    }

    /// <summary>Returns a number that is unique across members and restarts.</summary>
    private ulong NextNumber()
    {
        if (_number == 0)
            _number = ((ulong)_self.Value << 56) | (((ulong)_now.WallMillis << 14) & ~(0xffUL << 56));
        return ++_number;
    }

    private void Send(UnicastRequest request)
    {
        if (request.Number == 0)
        {
            request.Number = NextNumber();
            _unicasts.Add(request.Number, request);
            _deadlines.Add((request.Until, request.Number));
        }
        Meter.Spend(Work.Change + request.Value.Length);
        var before = request.At;
        request.At = MemberOf(request);
        bool isSame = request.To > byte.MaxValue && request.At == before; // this client was not there
        if (request.At.IsNone || isSame || request.Tries++ == MaxTries)
            End(request, MessageOutcome.Nobody, default);
        else if (request.At == _self)
            TakeOne(new DirectMessage(_self, request.Number, request.To, request.Key, request.Until, _now.WallMillis, request.Value));
        else if (!TryWrite(request))
            End(request, MessageOutcome.Crowded, default);
    }

    private ReplicaId MemberOf(UnicastRequest request)
    {
        var topic = _topics.Find(request.Key);
        if (request.To == 0)
            return topic?.Next(_self) ?? Probe(request);
        var at =
            request.To <= byte.MaxValue ? new ReplicaId((byte)request.To)
            : topic?.LocalListeners.HasPeer(request.To) == true ? _self
            : _routes.MemberOf(request.To);
        return at == _self || _others.Exists(o => o.Id == at) ? at : ReplicaId.None;
    }

    /// <summary>Chooses the next peer that may have a listener, because its topics have not all arrived.</summary>
    private ReplicaId Probe(UnicastRequest request)
    {
        if (_others.Find(o => !o.HasAnnounced && o.Id > request.Probed) is not { } peer)
            return ReplicaId.None;
        request.Tries--; // each peer is probed once
        return request.Probed = peer.Id;
    }

    private bool TryWrite(UnicastRequest request)
    {
        SendOrder.Announce(_routes, request.At, _topics.Find(request.Key), _now);
        if (_routes.Begin(request.At) is not { } w)
            return false;
        w.Byte((byte)MessageFrame.One);
        w.UInt64(request.Number);
        w.UInt64(request.To);
        w.Int32((int)Math.Clamp((request.Until - _now.Micros) / Instant.MicrosPerMilli, 1, int.MaxValue));
        w.Byte((byte)request.Key.Role);
        w.Text(request.Key.Name);
        w.Int64(_now.WallMillis);
        w.Bytes(request.Value);
        _routes.End(request.At);
        return true;
    }

    private bool ReceiveOne(ReplicaId from, ref ByteReader r)
    {
        ulong number = r.UInt64();
        ulong to = r.UInt64();
        long until = _now.Micros + r.Int32() * Instant.MicrosPerMilli;
        var key = new TopicKey((TopicRole)r.Byte(), r.Text());
        long time = r.Int64();
        if (r.Failed)
            return false;
        var message = new DirectMessage(from, number, to, key, until, time, r.Bytes(r.Remaining).ToArray());
        if (!_order.TryHold(message, _now))
            TakeOne(message);
        return true;
    }

    /// <summary>Delivers a message to a local listener.</summary>
    private void TakeOne(in DirectMessage message)
    {
        var (from, number, to, key, until, time, value) = message;
        if (_topics.Find(key)?.LocalListeners.Next(to, Meter) is not { } listener)
        {
            SendResult(from, number, MessageOutcome.Nobody, default);
            return;
        }
        ulong ticket = 0;
        if (key.Role == TopicRole.Answerer)
        {
            ticket = NextNumber();
            _pendingReplies.Add(ticket, new PendingReply(from, number, listener, until));
            _deadlines.Add((until, ticket));
        }
        _queues.Add(listener, new QueuedMessage(value, time, ticket));
        if (ticket == 0)
            SendResult(from, number, MessageOutcome.Taken, default);
    }

    /// <summary>Completes a request that was delivered to a local listener.</summary>
    private void CompleteReply(ulong ticket, MessageOutcome end, ReadOnlySpan<byte> value)
    {
        if (!_pendingReplies.Remove(ticket, out var reply))
            return;
        Meter.Spend(RequestWork);
        reply.End(ticket, _deadlines);
        SendResult(reply.From, reply.Number, end, value);
    }

    private void SendResult(ReplicaId to, ulong number, MessageOutcome end, ReadOnlySpan<byte> value)
    {
        if (to == _self)
            OnResult(number, end, value);
        else
            _reports.Enqueue(new Report(to, number, end, value.ToArray()));
    }

    /// <summary>
    /// Sends results after the turn's topic updates, so that a sender whose listener has left already knows the remaining ones.
    /// </summary>
    private void SendReports()
    {
        while (_reports.Count > 0 && MayTidy())
        {
            var report = _reports.Dequeue();
            Meter.Spend(Work.Request);
            if (_routes.Begin(report.To) is not { } w)
                continue; // the sender times out
            w.Byte((byte)MessageFrame.End);
            w.UInt64(report.Number);
            w.Byte((byte)report.End);
            w.Bytes(report.Value);
            _routes.End(report.To);
        }
    }

    private bool ReceiveEnd(ref ByteReader r)
    {
        ulong number = r.UInt64();
        var end = (MessageOutcome)r.Byte();
        if (r.Failed)
            return false;
        if (_ending.IsEmpty && MayTidy())
            OnResult(number, end, r.Bytes(r.Remaining));
        else
            DeferResult(number, end, r.Bytes(r.Remaining).ToArray());
        Meter.EndStep();
        return true;
    }

    private void DeferResult(ulong number, MessageOutcome end, byte[] value) => _ending.Add([number], _ => OnResult(number, end, value));

    private void OnResult(ulong number, MessageOutcome end, ReadOnlySpan<byte> value)
    {
        if (!_unicasts.TryGetValue(number, out var request))
            return; // it was too late
        if (end == MessageOutcome.Nobody)
            Send(request);
        else
            End(request, end, value);
    }

    private void End(UnicastRequest request, MessageOutcome end, ReadOnlySpan<byte> value)
    {
        Meter.Spend(RequestWork);
        var client = request.Client;
        _unicasts.Remove(request.Number);
        _deadlines.Remove((request.Until, request.Number));
        client.Queries--;
        Release(client, request.Value.Length);
        if (client.IsGone)
            return;
        var w = client.Connection.Begin(request.Query, AnswerCode.Done);
        w.Byte((byte)end);
        w.Bytes(value);
        client.Connection.End();
    }

    private void ExpireRequests()
    {
        while (_deadlines.Count > 0 && _deadlines.Min is var (until, number) && until <= _now.Micros && MayTidy())
        {
            Meter.Spend(Work.Change);
            _deadlines.Remove((until, number));
            if (_unicasts.TryGetValue(number, out var request))
                End(request, MessageOutcome.Late, default);
            else if (_pendingReplies.Remove(number, out var reply))
                reply.By.Tickets.Remove(number); // the sender has its own timeout
        }
    }

    /// <summary>Fails the requests to and from a peer whose link is down.</summary>
    private void FailRequestsOf(ReplicaId peer)
    {
        _ending.Add([.. _unicasts.Values.Where(e => e.At == peer)], request => OnResult(request.Number, MessageOutcome.Gone, default));
        _ending.Add([.. _pendingReplies.Where(a => a.Value.From == peer).Select(static a => a.Key)], Abandon);
        Meter.EndStep();
    }

    private void Abandon(ulong ticket)
    {
        Meter.Spend(RequestWork);
        if (_pendingReplies.Remove(ticket, out var reply))
            reply.End(ticket, _deadlines);
    }

    /// <summary>The outcome of a message, to be sent to the member that it came from.</summary>
    private readonly record struct Report(ReplicaId To, ulong Number, MessageOutcome End, byte[] Value);
}
