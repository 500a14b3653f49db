using System.Runtime.CompilerServices;
using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>Reads a log with positions. The only cursor has the number of the last record, and a checksum of its time.</summary>
internal sealed class LogWatchRun<T>(DataRows rows, uint subject) : WatchRun<Message<T>>(rows, subject)
{
    protected override async IAsyncEnumerable<WatchEvent<Message<T>>> ReadAsync(
        WatchPosition? after,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var log = new ConnectedLog<T>(View.Client, View);
        var last = after?.Cursors.FirstOrDefault() ?? default;
        if (after is not null && !await MayResumeAsync(log, after, last, cancellationToken).ConfigureAwait(false))
            yield break;
        bool isFirst = last.Version == 0;
        await foreach (var record in log.ReadAsync(last.Version + 1, cancellationToken).ConfigureAwait(false))
        {
            OnServed();
            if (record.Missed > 0 && !isFirst)
                yield return WatchEvent<Message<T>>.Gap(WatchGapReason.HistoryUnavailable, PositionAfter(record.Position - 1, 0));
            isFirst = false;
            yield return new(WatchEventKind.Change, record, PositionAfter(record.Position, ChecksumOf(record)));
        }
    }

    /// <summary>Checks that the log is the one from which the position came: it has the same record there, or has trimmed it.</summary>
    private async Task<bool> MayResumeAsync(
        ConnectedLog<T> log,
        WatchPosition after,
        FollowCursor last,
        CancellationToken cancellationToken
    )
    {
        var (count, record) = await log.InspectAsync(last.Version, cancellationToken).ConfigureAwait(false);
        OnServed();
        return !IsOfOtherCluster(after)
            && count >= last.Version
            && (record is null || last.Checksum == 0 || ChecksumOf(record) == last.Checksum);
    }

    private static uint ChecksumOf(Message<T> record) => (uint)record.Time.ToUnixTimeMilliseconds() << 1 | 1;

    private WatchPosition PositionAfter(long record, uint checksum) => PositionAt([new FollowCursor(record, 0, checksum, record)]);
}
