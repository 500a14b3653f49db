using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Chooses the order in which the attempts of one transaction prepare their partitions (transactions.md §3). A request waits for a lock
/// only while the attempt holds no locks in partitions with higher numbers, so waiting transactions cannot deadlock.
/// </summary>
/// <param name="clock">Returns monotonic microseconds.</param>
internal sealed class PrepareOrder(Func<long> clock)
{
    /// <summary>The number of conflicts after which an attempt waits for its turn.</summary>
    public const int ConflictsBeforeWaiting = 4;

    /// <summary>A transaction with more partitions waits only in those in which it has met another transaction.</summary>
    private const int FewPartitions = 8;

    /// <summary>How long an attempt that holds locks continues one partition at a time. The members abort it after 1.2 seconds.</summary>
    private const long InTurnMicros = 300_000;

    private readonly HashSet<int> _contended = [];

    /// <summary>Prepares all partitions, and returns Done, No if a row that was read has changed, or Busy.</summary>
    /// <param name="prepare">Prepares the partition at an index, with or without waiting for locks.</param>
    /// <param name="slowest">The index of a partition whose request may take long. No locks should be held meanwhile.</param>
    public async Task<AnswerCode> PrepareAsync(
        int[] partitions,
        int conflicts,
        Func<int, bool, Task<AnswerCode>> prepare,
        int? slowest = null
    )
    {
        List<int> left = [.. Enumerable.Range(0, partitions.Length)];
        int[] inTurn =
            conflicts < ConflictsBeforeWaiting
                ? []
                :
                [
                    .. left.Where(i => partitions.Length <= FewPartitions || _contended.Contains(partitions[i]))
                        .OrderBy(i => partitions[i]),
                ];
        long? lockedAt = null;
        foreach (int index in inTurn)
        {
            var code = await prepare(index, true).ConfigureAwait(false);
            if (code != AnswerCode.Done)
                return code;
            left.Remove(index);
            lockedAt ??= clock();
            if (clock() - lockedAt >= InTurnMicros)
                break;
        }
        if (inTurn.Length == 0 && slowest is { } first)
        {
            if (await PrepareAtOnceAsync([first], partitions, prepare).ConfigureAwait(false) is not AnswerCode.Done and var code)
                return code;
            left.Remove(first);
        }
        return await PrepareAtOnceAsync(left, partitions, prepare).ConfigureAwait(false);
    }

    private async Task<AnswerCode> PrepareAtOnceAsync(List<int> left, int[] partitions, Func<int, bool, Task<AnswerCode>> prepare)
    {
        var codes = await Task.WhenAll(left.ConvertAll(index => prepare(index, false))).ConfigureAwait(false);
        for (int i = 0; i < codes.Length; i++)
            if (codes[i] == AnswerCode.Busy)
                _contended.Add(partitions[left[i]]);
        return codes.Contains(AnswerCode.No) ? AnswerCode.No
            : codes.Contains(AnswerCode.Busy) ? AnswerCode.Busy
            : AnswerCode.Done;
    }
}
