using System.Runtime.CompilerServices;
using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>Reads a log with positions. The only cursor has the number of the last record, and a checksum of its time.</summary>
internal sealed class LogWatchRun<T>(DataRows rows, uint subject) : WatchRun<Message<T>>(rows, subject)
{
    /// <summary>The last record that was reported, or one that was trimmed, whose checksum is 0.</summary>
    private FollowCursor _last;

    /// <summary>The value of <see cref="Connections"/> before the log was last checked.</summary>
    private int _checkedAt;

    private ConnectedLog<T> Log => new(View.Client, View);

    private int Connections => View.Client.Session?.Core.Connections ?? 0;

    protected override async IAsyncEnumerable<WatchEvent<Message<T>>> ReadAsync(
        WatchPosition? after,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        _last = after?.Cursors.FirstOrDefault() ?? default;
        if (await CheckAsync(cancellationToken).ConfigureAwait(false) is not { } oldest || (after is not null && IsOfOtherCluster(after)))
            yield break;
        if (_last.Version == 0)
            MoveTo(oldest - 1, 0);

        // Calls with a token that can be canceled wait through outages.
        using var started = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await foreach (var (issued, records) in Log.ReadPagesAsync(_last.Version + 1, started.Token).ConfigureAwait(false))
        {
            // Records are lost only together with the connection. The check follows the page, which may have come from the new member.
            if (_checkedAt != Connections && await CheckAsync(started.Token).ConfigureAwait(false) is null)
                yield break;
            if (records.Count == 0 && issued > _last.Version)
                yield return SkipThrough(issued);
            foreach (var record in records)
            {
                if (record.Position > _last.Version + 1)
                    yield return SkipThrough(record.Position - 1);
                yield return new(WatchEventKind.Change, record, MoveTo(record.Position, ChecksumOf(record)));
            }
        }
    }

    /// <summary>Checks that the log is the one that was read so far: it has the same last record, or has trimmed it.</summary>
    /// <returns>The first position from that record on that was not trimmed, or null if it is another log.</returns>
    private async Task<long?> CheckAsync(CancellationToken cancellationToken)
    {
        _checkedAt = Connections;
        var (issued, record) = await Log.InspectAsync(_last.Version, cancellationToken).ConfigureAwait(false);
        OnServed();
        bool isOther = issued < _last.Version || (record?.Position == _last.Version && ChecksumOf(record) != _last.Checksum);
        return isOther ? null : record?.Position ?? issued + 1;
    }

    private static uint ChecksumOf(Message<T> record) => (uint)record.Time.ToUnixTimeMilliseconds() << 1 | 1;

    private WatchEvent<Message<T>> SkipThrough(long trimmed) =>
        WatchEvent<Message<T>>.Gap(WatchGapReason.HistoryUnavailable, MoveTo(trimmed, 0));

    private WatchPosition MoveTo(long record, uint checksum)
    {
        _last = new FollowCursor(record, 0, checksum, record);
        return PositionAt([_last]);
    }
}
