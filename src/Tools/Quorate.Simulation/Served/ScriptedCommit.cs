using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Simulation.Served;

/// <summary>Counts the rare paths that commits across partitions have taken, so that a test can require them.</summary>
internal sealed record CommitStats
{
    /// <summary>Gets or sets the number of renewals that a partition has accepted.</summary>
    public long Renewals { get; set; }

    /// <summary>Gets or sets the number of outcomes that the root has reported after the answer to the decision was lost.</summary>
    public long RecoveredOutcomes { get; set; }

    public long WaitingPrepares { get; set; }
}

/// <summary>Keeps what the .NET client keeps between the commit attempts of one transaction.</summary>
internal sealed class ScriptedTransaction(ScriptedCaller caller, CommitStats stats)
{
    private readonly PrepareOrder _order = new();
    private readonly SlowCommit _slow = new();
    private int _attempts;

    /// <summary>Gets whether the coordinator treats the parts as large, although they are cheap to simulate.</summary>
    public bool IsLarge { get; init; }

    /// <inheritdoc cref="SlowCommit.IsExhausted"/>
    public bool IsExhausted => _slow.IsExhausted;

    /// <summary>Creates the next attempt.</summary>
    /// <param name="writeParts">Writes the parts of a partition. It is also called for the root if that has none.</param>
    public ScriptedCommit Attempt(IEnumerable<int> partitions, Action<ByteWriter, int> writeParts, TransactionName? name = null)
    {
        (int, int)[] shares = [.. partitions.Select(partition => (partition, IsLarge ? SlowCommit.LargeBytes : 0))];
        return new(caller, new CommitAttempt(caller.Decider, _order, _slow, shares, _attempts++, name), writeParts, stats);
    }
}

/// <summary>Runs the client's <see cref="CommitAttempt"/> as steps of a script (transactions.md §9).</summary>
internal sealed class ScriptedCommit(ScriptedCaller caller, CommitAttempt attempt, Action<ByteWriter, int> writeParts, CommitStats stats)
{
    private readonly List<(CommitRequest Request, CallResult Result)> _open = [];
    private Step? _renewal;

    public CommitPhase Phase => attempt.Phase;

    public CommitResult? Result => attempt.Result;

    public static CommitReply ReplyOf(CallResult result)
    {
        var kind = result.Code switch
        {
            AnswerCode.Done => CommitReplyKind.Done,
            AnswerCode.No => CommitReplyKind.No,
            null when result.IsLost => CommitReplyKind.Lost,
            null or AnswerCode.NoRoom or AnswerCode.Locked => CommitReplyKind.Failed,
            _ => throw new BreachException("AnswersFit", $"a request of a transaction is answered {result}"),
        };
        return new(kind, result.Rest, result.Version);
    }

    /// <summary>Runs rounds until the attempt has reached or skipped a phase.</summary>
    public IEnumerable<Step> RunUntil(CommitPhase phase)
    {
        while (Phase < phase)
            foreach (var step in RunRound())
                yield return step;
    }

    public IEnumerable<Step> RunRound()
    {
        Array.ForEach(attempt.Round, Send);
        foreach (var step in Wait(() => !_open.Exists(static open => open.Request.IsAwaited)))
            yield return step;
    }

    /// <summary>Waits for a condition, and meanwhile processes replies and renews.</summary>
    public IEnumerable<Step> Wait(Step condition)
    {
        while (!condition())
        {
            if (attempt.Renews)
                _renewal ??= caller.Pause(SlowCommit.IntervalMillis * 1_000);
            yield return () => condition() || _renewal?.Invoke() == true || _open.Exists(static open => open.Result.IsOver());
            foreach (var ended in _open.FindAll(static open => open.Result.IsOver()))
                OnReply(ended.Request, ended.Result);
            if (_renewal?.Invoke() != true)
                continue;
            _renewal = null;
            Array.ForEach(attempt.Renew(attempt.Partitions.Append(0).All(partition => caller.CoreOf(partition).IsServed)), Send);
        }
    }

    /// <summary>Runs the remaining rounds, and lets the root forget a commit.</summary>
    public IEnumerable<Step> Complete()
    {
        foreach (var step in RunUntil(CommitPhase.Ended))
            yield return step;
        if (!attempt.MaySettle)
            yield break;
        var settled = caller.Do(0, TransactionOperation.Settle, w =>
        {
            w.Int32(1);
            attempt.Name.Id.Write(w);
        });
        yield return settled.IsOver;
        ReplyOf(settled);
    }

    /// <summary>Gives up the requests under way in a partition, as a client does when an internal failure restarts its session.</summary>
    public void LoseAnswers(int partition)
    {
        foreach (var (request, result) in _open)
            if (PartitionOf(request) == partition)
                result.End(null, isLost: true);
    }

    private int PartitionOf(CommitRequest request) => request.Index == CommitRequest.Root ? 0 : attempt.Partitions[request.Index];

    private void Send(CommitRequest request)
    {
        int partition = PartitionOf(request);
        var arguments = new ByteWriter();
        attempt.Write(request, arguments);
        if (request.HasParts)
            writeParts(arguments, partition);
        _open.Add((request, caller.Do(partition, request.Operation, w => w.Bytes(arguments.Written))));
    }

    private void OnReply(CommitRequest request, CallResult result)
    {
        _open.Remove((request, result));
        var reply = ReplyOf(result);
        if (request.Operation == TransactionOperation.Renew && result.IsDone)
            stats.Renewals++;
        if (request.Operation == TransactionOperation.Ask && reply.Outcome is not null)
            stats.RecoveredOutcomes++;
        if (request.Waits)
            stats.WaitingPrepares++;
        attempt.OnReply(request, reply, caller.Now.Micros);
    }
}
