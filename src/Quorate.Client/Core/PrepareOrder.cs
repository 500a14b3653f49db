using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// Chooses the order in which the attempts of one transaction prepare their partitions (transactions.md §3). A request waits for a lock
/// only while the attempt holds no locks in partitions with higher numbers, so waiting transactions cannot deadlock.
/// </summary>
internal sealed class PrepareOrder
{
    /// <summary>The number of conflicts after which an attempt waits for its turn.</summary>
    public const int ConflictsBeforeWaiting = 4;

    /// <summary>A transaction with more partitions waits only in those in which it has met another transaction.</summary>
    private const int FewPartitions = 8;

    /// <summary>How long an attempt that holds locks continues one partition at a time. The members abort it after 1.2 seconds.</summary>
    private const long InTurnMicros = 300_000;

    private readonly HashSet<int> _contended = [];

    /// <summary>The indexes of the partitions that the current attempt has yet to prepare.</summary>
    private readonly List<int> _left = [];

    /// <summary>The requests that come first, each in a round of its own.</summary>
    private readonly Queue<CommitRequest> _inTurn = new();

    private int[] _partitions = [];
    private long? _lockedAt;

    /// <summary>Plans the rounds of an attempt.</summary>
    /// <param name="slowest">The index of a partition whose request may take long. No locks should be held meanwhile.</param>
    public void OnAttempt(int[] partitions, int conflicts, int? slowest)
    {
        (_partitions, _lockedAt) = (partitions, null);
        _left.Clear();
        _left.AddRange(Enumerable.Range(0, partitions.Length));
        _inTurn.Clear();
        if (conflicts >= ConflictsBeforeWaiting)
            foreach (int index in _left.Where(MayWait).OrderBy(i => _partitions[i]))
                _inTurn.Enqueue(new(TransactionOperation.Prepare, index, Waits: true));
        if (_inTurn.Count == 0 && slowest is { } first)
            _inTurn.Enqueue(new(TransactionOperation.Prepare, first));
    }

    /// <summary>Returns the requests to send after all earlier ones have succeeded, or none if every partition has prepared.</summary>
    public CommitRequest[] NextRound()
    {
        if (_inTurn.TryDequeue(out var next))
        {
            _left.Remove(next.Index);
            return [next];
        }
        CommitRequest[] round = [.. _left.Select(static index => new CommitRequest(TransactionOperation.Prepare, index))];
        _left.Clear();
        return round;
    }

    public void OnReply(CommitRequest request, bool isBusy, long now)
    {
        if (isBusy)
            _contended.Add(_partitions[request.Index]);
        _lockedAt ??= now;
        if (now - _lockedAt >= InTurnMicros)
            _inTurn.Clear();
    }

    private bool MayWait(int index) => _partitions.Length <= FewPartitions || _contended.Contains(_partitions[index]);
}
