using System.Text;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Queries the holders of a wait queue, oldest first.</summary>
internal sealed class HoldersQuery(PartitionClient client, PrimitiveKind kind, string name)
    : Query(kind, Encoding.UTF8.GetBytes(name), (byte)WaitQueueOperation.Holders)
{
    private readonly TaskCompletionSource<IReadOnlyList<Holder>> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private PartitionSession? _at;

    public async Task<IReadOnlyList<Holder>> AskAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (!client.TryPost(this, Ask)) _answer.TrySetException(client.Closed());
        using var cancelling = cancellationToken.UnsafeRegister(
            static (asked, cancelled) => ((HoldersQuery)asked!).Cancel(cancelled), this);
        return await _answer.Task.ConfigureAwait(false);
    }

    protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
    {
        if (code != AnswerCode.Done)
        {
            string reason = rest.Text();
            _answer.TrySetException(code == AnswerCode.NotAllowed ? RefusalTexts.NotAllowed(reason)
                : new QuorateException($"Cannot get the holders of \"{name}\": {RefusalTexts.Reword(reason)}"));
            return;
        }
        var holders = new List<Holder>();
        for (int left = rest.Count(1); left > 0 && rest.Ok; left--)
        {
            var entry = WaiterEntry.Read(ref rest);
            var since = DateTimeOffset.FromUnixTimeMilliseconds(entry.SinceMillis);
            holders.Add(new Holder(Encoding.UTF8.GetString(entry.Description), entry.Token, since));
        }
        if (rest.Ok) _answer.TrySetResult(holders);
        else _answer.TrySetException(new QuorateException("Cannot parse the member's response. It may run a newer release."));
    }

    protected internal override void OnUnavailable(string reason)
    {
        if (client.TryRepost(_at, this, Ask)) _at = null;
        else _answer.TrySetException(client.Unavailable(_at, reason));
    }

    private void Ask(PartitionSession at)
    {
        _at = at;
        if (!_answer.Task.IsCompleted) at.Core.Queries.Submit(this);
    }

    private void Cancel(CancellationToken cancellationToken)
    {
        if (_answer.TrySetCanceled(cancellationToken)) client.End(this, at => at.Core.Queries.Cancel(this));
    }
}
