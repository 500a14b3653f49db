using Quorate.Wire;

namespace Quorate.Client.Core;

internal enum CommitPhase
{
    Beginning,
    Preparing,
    Deciding,
    Asking,
    Finishing,
    Ended,
}

/// <summary>The result of a <see cref="CommitAttempt"/>. If the replies of a round differ, the highest value counts.</summary>
internal enum CommitResult
{
    Committed,

    /// <summary>Another transaction was in the way, or the members have aborted the attempt.</summary>
    Busy,

    /// <summary>A row that was read has changed.</summary>
    Changed,

    /// <summary>A request failed, and nothing was written.</summary>
    Failed,
    Unknown,
}

/// <summary>
/// Coordinates one attempt to commit a transaction across partitions (transactions.md §9). Its owner sends each <see cref="Round"/>, and
/// reports exactly one reply for each request. The owner may stop at any point, and the members then complete the transaction.
/// </summary>
internal sealed class CommitAttempt
{
    private readonly Decider _decider;
    private readonly PrepareOrder _order;
    private readonly SlowCommit _slow;
    private readonly int[] _partitions;
    private readonly bool _keepsOutcome;
    private readonly int _extensionMillis;

    /// <summary>The number of unanswered renewals in each partition, or null if this attempt is not renewed.</summary>
    private readonly int[]? _renewals;

    private CommitResult _prepared;
    private int _awaited;
    private bool _isUnfinished;

    /// <summary>Starts an attempt. All attempts of a transaction share <paramref name="order"/> and <paramref name="slow"/>.</summary>
    /// <param name="shares">The partitions with the sizes of their parts. The root is partition 0.</param>
    /// <param name="conflicts">The number of earlier attempts that have failed.</param>
    /// <param name="name">The id that the application has requested, if any.</param>
    public CommitAttempt(
        Decider decider,
        PrepareOrder order,
        SlowCommit slow,
        (int Partition, int Bytes)[] shares,
        int conflicts,
        TransactionName? name
    )
    {
        (_decider, _order, _slow, _keepsOutcome) = (decider, order, slow, name is not null);
        var others = Array.FindAll(shares, static share => share.Partition != 0);
        _partitions = Array.ConvertAll(others, static share => share.Partition);
        slow.OnAttempt(shares.Sum(static share => share.Bytes));
        _extensionMillis = slow.ExtensionMillis;
        _renewals = slow.IsExpected ? new int[others.Length] : null;
        int? largest = slow.IsExpected && others.Length > 1 ? Array.IndexOf(others, others.MaxBy(static share => share.Bytes)) : null;
        order.OnAttempt(_partitions, conflicts, largest);
        if ((name ?? decider.TryName()) is { } known)
            StartPreparing(known);
        else
            Start(CommitPhase.Beginning, [new(TransactionOperation.Begin)]);
    }

    public CommitPhase Phase { get; private set; }

    /// <summary>Gets the requests to send, in order. The last awaited reply replaces them with those of the next round.</summary>
    public CommitRequest[] Round { get; private set; } = [];

    /// <summary>Gets the transaction's id, which exists from the first prepare request on.</summary>
    public TransactionName Name { get; private set; }

    /// <summary>Gets the result, or null if there is none yet. The partitions finish afterward.</summary>
    public CommitResult? Result { get; private set; }

    /// <summary>Gets the cause of a failed or unknown result, if the reply had one.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Gets whether the owner must call <see cref="Renew"/> every <see cref="SlowCommit.IntervalMillis"/>.</summary>
    public bool Renews => _renewals is not null && Phase != CommitPhase.Beginning && Result is null;

    /// <summary>Gets whether the root may forget the commit. The members settle one that they must finish.</summary>
    public bool MaySettle => Phase == CommitPhase.Ended && Result == CommitResult.Committed && !_isUnfinished;

    /// <summary>Gets the partitions that prepare, which are all except the root.</summary>
    public IReadOnlyList<int> Partitions => _partitions;

    /// <summary>Writes the arguments of a request, up to its parts. It reads nothing that a reply can still change.</summary>
    public void Write(CommitRequest request, ByteWriter into)
    {
        if (request.Operation != TransactionOperation.Begin)
            Name.Id.Write(into);
        switch (request.Operation)
        {
            case TransactionOperation.Prepare:
                into.Bool(request.Waits);
                break;
            case TransactionOperation.Renew:
                into.Int32(_extensionMillis);
                break;
            case TransactionOperation.Decide:
                into.Bool(_keepsOutcome);
                into.Int32(_partitions.Length);
                foreach (int partition in _partitions)
                    into.Int32(partition);
                break;
            case TransactionOperation.Ask:
                into.Int64(Name.Since);
                break;
            case TransactionOperation.Finish:
                into.Bool(Result == CommitResult.Committed);
                break;
        }
    }

    /// <summary>Returns the renewals to send. There are none during an outage, which must not keep rows locked elsewhere.</summary>
    /// <param name="isServed">Whether members serve the root and all partitions of the attempt.</param>
    public CommitRequest[] Renew(bool isServed) =>
        Renews && isServed
            ? [.. Enumerable.Range(0, _partitions.Length).Where(index => _renewals![index] < SlowCommit.MaxUnanswered).Select(NewRenewal)]
            : [];

    /// <summary>Processes a reply at a time in monotonic microseconds.</summary>
    public void OnReply(CommitRequest request, in CommitReply reply, long now)
    {
        if (request.Index == CommitRequest.Root)
            _decider.OnVersion(reply.Version);
        switch (request.Operation)
        {
            case TransactionOperation.Begin when reply.Kind == CommitReplyKind.Done:
                StartPreparing(_decider.Register(reply));
                break;
            case TransactionOperation.Begin:
                End(CommitResult.Failed, reply.Failure);
                break;
            case TransactionOperation.Prepare:
                OnPrepared(request, reply, now);
                break;
            case TransactionOperation.Renew:
                _renewals![request.Index]--; // older members refuse it, and the commit then continues as it would without one
                break;
            case TransactionOperation.Decide:
                OnDecided(reply);
                break;
            case TransactionOperation.Ask:
                OnOutcome(reply);
                break;
            case TransactionOperation.Finish:
                OnFinished(reply);
                break;
        }
    }

    /// <summary>Interprets the reply to a request with parts. The answer No has the index of a part, and then its code.</summary>
    private static CommitResult ResultOf(in CommitReply reply) =>
        reply.Kind switch
        {
            CommitReplyKind.Done => CommitResult.Committed,
            CommitReplyKind.No when reply.Rest.ElementAtOrDefault(sizeof(int)) == (byte)AnswerCode.No => CommitResult.Changed,
            CommitReplyKind.No => CommitResult.Busy,
            _ => CommitResult.Failed,
        };

    private void Start(CommitPhase phase, CommitRequest[] round) =>
        (Phase, Round, _awaited) = (phase, round, round.Count(static request => request.IsAwaited));

    private void StartPreparing(TransactionName name)
    {
        Name = name;
        PrepareOrDecide();
    }

    private void PrepareOrDecide()
    {
        var round = _order.NextRound();
        if (round.Length == 0)
            Start(CommitPhase.Deciding, [new(TransactionOperation.Decide)]);
        else
            Start(CommitPhase.Preparing, _extensionMillis == 0 ? round : WithExtensions(round));
    }

    /// <summary>Requests the extension right after each prepare request, before other requests fill the link.</summary>
    private CommitRequest[] WithExtensions(CommitRequest[] round) =>
        [.. round.SelectMany(prepare => new[] { prepare, NewRenewal(prepare.Index) })];

    private CommitRequest NewRenewal(int index)
    {
        _renewals![index]++;
        return new(TransactionOperation.Renew, index);
    }

    private void OnPrepared(CommitRequest request, in CommitReply reply, long now)
    {
        var result = ResultOf(reply);
        _order.OnReply(request, result == CommitResult.Busy, now);
        Mutants.Swap(Mutant.DecidedAfterFailedPrepare, ref result, CommitResult.Committed);
        if (result > _prepared)
            _prepared = result;
        if (Failure is null or OperationCanceledException)
            Failure = reply.Failure ?? Failure;
        if (--_awaited > 0)
            return;
        if (_prepared == CommitResult.Committed)
            PrepareOrDecide();
        else
            Finish(_prepared);
    }

    private void OnDecided(in CommitReply reply)
    {
        bool isLost = reply.Kind == CommitReplyKind.Lost;
        Mutants.Swap(Mutant.AbortedAfterUnknownDecision, ref isLost, false);
        if (isLost)
        {
            _decider.Forget();
            Ask();
        }
        else if (reply.IsAborted)
        {
            _decider.Forget();
            _slow.OnAborted();
            Finish(CommitResult.Busy);
        }
        else
        {
            Failure = reply.Failure;
            Finish(ResultOf(reply));
        }
    }

    /// <summary>Queries the outcome. The query aborts an undecided transaction, so its answer is final, and it can be repeated.</summary>
    private void Ask() => Start(CommitPhase.Asking, [new(TransactionOperation.Ask)]);

    private void OnOutcome(in CommitReply reply)
    {
        if (reply.Kind == CommitReplyKind.Lost)
            Ask();
        else if (reply.Outcome is { } commits)
            Finish(commits ? CommitResult.Committed : CommitResult.Busy);
        else
            End(CommitResult.Unknown, reply.Failure);
    }

    private void Finish(CommitResult result)
    {
        Result = result;
        var round = new CommitRequest[_partitions.Length];
        for (int index = 0; index < round.Length; index++)
            round[index] = new(TransactionOperation.Finish, index);
        Start(round.Length == 0 ? CommitPhase.Ended : CommitPhase.Finishing, round);
    }

    private void OnFinished(in CommitReply reply)
    {
        _isUnfinished |= reply.Kind != CommitReplyKind.Done;
        if (--_awaited == 0)
            Start(CommitPhase.Ended, []);
    }

    private void End(CommitResult result, Exception? failure)
    {
        (Result, Failure) = (result, failure);
        Start(CommitPhase.Ended, []);
    }
}
