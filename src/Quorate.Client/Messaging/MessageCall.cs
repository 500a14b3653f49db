using System.Text;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>A messaging request and its response. It is never sent twice.</summary>
internal class MessageCall(ConnectedClient client, string topic, MessageOperation operation, byte[] arguments)
    : Query(MessageLimits.Kind, Encoding.UTF8.GetBytes(topic), (byte)operation),
        IOpenCall
{
    private readonly TaskCompletionSource<byte[]> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string Topic => topic;

    public int Bytes => arguments.Length;

    public bool IsCompleted => _answer.Task.IsCompleted;

    /// <summary>Gets or sets the window that the call counts against, if any.</summary>
    public MessageWindow? Window { get; set; }

    protected internal override bool WaitsForSeenVersion => false;

    protected internal override bool IsUnrepeatable => true;

    protected internal override bool ProbesMember => Window is not null;

    /// <summary>Runs the call, and ends it after the timeout. While a member serves, the message may be on its way by then.</summary>
    public Task<byte[]> RunAsync(MessageWindow window, TimeSpan? timeout, CancellationToken cancellationToken) =>
        Deadline.RunAsync(
            timeout,
            token => RunAsync(window, token),
            () =>
                throw (
                    IsSent || client.Root.Core.IsServed
                        ? new QuorateOutcomeUnknownException($"The call timed out. The message to \"{topic}\" may or may not be delivered.")
                        : client.DefaultGroup.PartitionOf(topic).TimedOut($"the topic \"{topic}\"", timeout!.Value)
                ),
            cancellationToken
        );

    /// <summary>Waits for its turn in the window, and for the answer.</summary>
    public async Task<byte[]> RunAsync(MessageWindow? window, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        IsLinearizable = false;
        WaitsIndefinitely = cancellationToken.CanBeCanceled;
        Window = window;
        if (!client.Root.TryPost(Begin))
            _answer.TrySetException(ConnectedClient.Closed());
        using var canceling = cancellationToken.UnsafeRegister(static (call, token) => ((MessageCall)call!).Cancel(token), this);
        return await _answer.Task.ConfigureAwait(false);
    }

    public void Cancel(CancellationToken cancellationToken)
    {
        if (_answer.TrySetCanceled(cancellationToken))
            client.Root.TryPost(Forget);
    }

    protected internal override void Write(ByteWriter into) => into.Bytes(arguments);

    protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
    {
        if (code == AnswerCode.Done)
            _answer.TrySetResult(rest.Bytes(rest.Remaining).ToArray());
        else
            Fail(RefusalOf(code, rest.Text()));
        Window?.Ended(this);
    }

    protected internal override void OnUnavailable(string reason)
    {
        Fail(client.Unavailable(reason));
        Window?.Unavailable(this, reason);
    }

    protected internal override void OnConnectionLost(string reason)
    {
        Fail(Unanswered(reason));
        Window?.Ended(this);
    }

    private Exception RefusalOf(AnswerCode code, string reason)
    {
        if (code == AnswerCode.NotAllowed)
            return RefusalTexts.NotAllowed(reason);
        string message = $"The member rejected the request for the topic \"{topic}\": {reason}.";
        return code == AnswerCode.Invalid ? new InvalidOperationException(message) : new QuorateException(message);
    }

    private void Fail(Exception reason) => _answer.TrySetException(reason);

    bool IOpenCall.IsOpenAt(PartitionSession at) => !IsCompleted;

    void IOpenCall.Restart(PartitionSession at)
    {
        if (!IsUnrepeatable && client.Outlasts(at.Failure))
            at.Core.Queries.Submit(this);
        else
            Fail(IsUnrepeatable && IsSent ? Unanswered("the client was interrupted") : at.Interrupted());
    }

    private QuorateOutcomeUnknownException Unanswered(string reason) =>
        new($"The connection broke before the member answered: {reason}. The message to \"{topic}\" may or may not be delivered.");

    private void Begin(PartitionSession at)
    {
        at.Track(this);
        if (operation is MessageOperation.Publish or MessageOperation.Send)
            Window = client.Messaging.FindWaiting(topic) ?? Window;
        if (Window is { } window)
            window.Add(at, this);
        else if (!IsCompleted)
            at.Core.Queries.Submit(this);
    }

    private void Forget(PartitionSession at)
    {
        if (IsSent && Window is not null)
            return; // it counts toward the member's limits until the member answers
        at.Core.Queries.Cancel(this);
        Window?.Ended(this);
    }
}

/// <summary>
/// Limits the bytes and the number of messages that a client has in flight, so that they do not delay its other calls. A single larger
/// message is still sent. Further messages wait here in order. Used only on the client's thread.
/// </summary>
internal sealed class MessageWindow(int maxBytes, int max) : IOpenCall
{
    private readonly Queue<MessageCall> _waiting = new();
    private readonly HashSet<MessageCall> _open = [];
    private readonly Dictionary<string, int> _waitingByTopic = [];
    private PartitionSession? _at;
    private long _bytes;

    public bool HasWaiting(string topic) => _waitingByTopic.ContainsKey(topic);

    public void Add(PartitionSession at, MessageCall call)
    {
        at.Track(this);
        _at = at;
        Enqueue(call);
        SendWaiting();
    }

    public void Ended(MessageCall call)
    {
        if (!_open.Remove(call))
            return;
        _bytes -= call.Bytes;
        SendWaiting();
    }

    /// <summary>Fails the waiting calls together when no member answers, so that they do not time out one after another.</summary>
    public void Unavailable(MessageCall call, string reason)
    {
        if (!_open.Remove(call))
            return;
        _bytes -= call.Bytes;
        MessageCall[] others = [.. _waiting];
        _waiting.Clear();
        _waitingByTopic.Clear();
        foreach (var other in others)
            if (other.WaitsIndefinitely && !_at!.Core.IsClosed)
                Enqueue(other);
            else
                other.OnUnavailable(reason);
        SendWaiting();
    }

    bool IOpenCall.IsOpenAt(PartitionSession at) => true;

    /// <summary>Empties the window. Its calls end by themselves.</summary>
    void IOpenCall.Restart(PartitionSession at)
    {
        _waiting.Clear();
        _open.Clear();
        _waitingByTopic.Clear();
        _bytes = 0;
    }

    private void Enqueue(MessageCall call)
    {
        _waiting.Enqueue(call);
        _waitingByTopic[call.Topic] = _waitingByTopic.GetValueOrDefault(call.Topic) + 1;
    }

    private void SendWaiting()
    {
        while (_waiting.TryPeek(out var next) && (_open.Count == 0 || (_open.Count < max && _bytes + next.Bytes <= maxBytes)))
        {
            _waiting.Dequeue();
            if (--_waitingByTopic[next.Topic] == 0)
                _waitingByTopic.Remove(next.Topic);
            if (next.IsCompleted)
                continue; // its caller gave up
            _open.Add(next);
            _bytes += next.Bytes;
            _at!.Core.Queries.Submit(next);
        }
    }
}
