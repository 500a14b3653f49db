using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>A query whose caller awaits the decoded reply.</summary>
internal abstract class AwaitedQuery<T>(PartitionClient client, PrimitiveKind kind, byte[] name, byte operation)
    : Query(kind, name, operation),
        IOpenCall
    where T : class
{
    private readonly TaskCompletionSource<T> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private PartitionSession? _at;

    public async Task<T> RunAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        WaitsIndefinitely = cancellationToken.CanBeCanceled;
        if (!client.TryPost(this, Submit))
            _answer.TrySetException(client.Closed());
        using var canceling = cancellationToken.UnsafeRegister(static (query, token) => ((AwaitedQuery<T>)query!).Cancel(token), this);
        return await _answer.Task.ConfigureAwait(false);
    }

    /// <summary>Decodes a successful reply, or returns null if it is malformed.</summary>
    protected abstract T? Read(ref ByteReader reply);

    protected abstract string DescribeRefusal(string reason);

    protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
    {
        if (code == AnswerCode.NotAllowed)
            _answer.TrySetException(RefusalTexts.NotAllowed(rest.Text()));
        else if (code != AnswerCode.Done)
            _answer.TrySetException(new QuorateException(DescribeRefusal(rest.Text())));
        else if (Read(ref rest) is { } result)
            _answer.TrySetResult(result);
        else
            _answer.TrySetException(new QuorateException("Cannot parse the member's response. The member may run a newer release."));
    }

    protected internal override void OnUnavailable(string reason)
    {
        if (client.TryRepost(_at, this, Submit))
            _at = null;
        else
            _answer.TrySetException(client.Unavailable(_at, reason));
    }

    bool IOpenCall.IsOpenAt(PartitionSession at) => _at == at && !_answer.Task.IsCompleted;

    void IOpenCall.Restart(PartitionSession at)
    {
        if (client.Outlasts(at.Failure))
            at.Core.Queries.Submit(this);
        else
            _answer.TrySetException(at.Interrupted());
    }

    private void Submit(PartitionSession at)
    {
        at.Track(this);
        _at = at;
        if (!_answer.Task.IsCompleted)
            at.Core.Queries.Submit(this);
    }

    private void Cancel(CancellationToken cancellationToken)
    {
        if (_answer.TrySetCanceled(cancellationToken))
            client.End(this, at => at.Core.Queries.Cancel(this));
    }
}
