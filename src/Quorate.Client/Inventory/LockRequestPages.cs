using System.Runtime.CompilerServices;
using System.Text;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Lists the holders and waiters of a wait queue, a page at a time.</summary>
internal sealed class LockRequestPages(ConnectedGroup group, QuoratePrimitiveKind kind, string name)
{
    private readonly DataRows _rows = KindNames.HasHolders(kind)
        ? group.RowsOf((PrimitiveKind)kind, name)
        : throw new ArgumentException("Only a lock, a reader-writer lock, a semaphore or an election has holders.", nameof(kind));

    public async IAsyncEnumerable<LockRequestInfo> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var (_, request) in ReadFromAsync(0, cancellationToken).ConfigureAwait(false))
            yield return request;
    }

    /// <summary>Lists the requests with the positions from which another listing can continue.</summary>
    public async IAsyncEnumerable<(long Position, LockRequestInfo Request)> ReadFromAsync(
        long from,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var rows = _rows.WithReads(ReadConsistency.Linearizable).InThisCluster();
        do
        {
            var call = rows.Client.Calls.Begin(rows);
            call.Arguments.Int64(from);
            await call.Start((DataOperation)WaitQueueOperation.Requests, "list_requests", cancellationToken).ConfigureAwait(false);
            var page = Decode(call.Bytes.Written, call.Session!.Partition, out from) ?? throw rows.Unreadable();
            call.Recycle();
            foreach (var request in page)
                yield return request;
        } while (from != 0);
    }

    private static List<(long, LockRequestInfo)>? Decode(ReadOnlySpan<byte> answer, int partition, out long next)
    {
        var r = new ByteReader(answer);
        var page = new List<(long, LockRequestInfo)>();
        for (int left = r.Count(2 * sizeof(long)); left > 0; left--)
        {
            long position = r.Int64();
            long session = r.Int64();
            var value = new ByteReader(r.Sized());
            var entry = WaiterEntry.Read(ref value);
            page.Add(
                (
                    position,
                    new LockRequestInfo(Encoding.UTF8.GetString(entry.Description))
                    {
                        Token = entry.Token == 0 ? null : entry.Token,
                        SessionId = session == 0 ? null : session,
                        IsShared = entry.Shared,
                        Since = entry.Token == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(entry.SinceMillis),
                        Partition = partition,
                    }
                )
            );
        }
        next = r.Int64();
        return r.Ok ? page : null;
    }
}
