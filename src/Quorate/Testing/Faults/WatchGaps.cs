using System.Collections.Concurrent;
using Quorate.Client;

namespace Quorate.Testing;

/// <summary>Makes the watches of a run fall behind the members' history. Thread-safe.</summary>
internal sealed class WatchGaps(TestActivity activity)
{
    private readonly ConcurrentQueue<(FollowedRows Follow, DataRows Rows)> _follows = [];

    public void Add(FollowedRows follow, DataRows rows) => _follows.Enqueue((follow, rows));

    /// <summary>Finds the running follows of the primitives that a write changes.</summary>
    public FollowedRows[] Find(IEnumerable<DataRows> written) =>
        [
            .. _follows
                .Where(one =>
                    one.Follow.Running is not null && written.Any(rows => rows.Kind == one.Rows.Kind && rows.Name == one.Rows.Name)
                )
                .Select(static one => one.Follow),
        ];

    /// <summary>Blocks until a follow has stopped. It resumes when the writers are done, from a version that no member has.</summary>
    public void Open(FollowedRows rows)
    {
        if (rows.Running is not var (follow, session))
            return;
        var paused = new TaskCompletionSource();
        session.Deliver(at =>
        {
            at.Core.Follows.Pause(follow);
            paused.SetResult();
        });
        paused.Task.Wait();
        _ = CloseAsync(rows, session);
    }

    private async Task CloseAsync(FollowedRows rows, PartitionSession session)
    {
        await activity.WaitUntilQuietAsync().ConfigureAwait(false);
        session.Deliver(at =>
        {
            if (rows.Running is not var (follow, _))
                return;
            at.Core.Follows.Pause(follow); // a reader that was behind may have resumed it
            follow.CompleteVersion = 0;
            at.Core.Follows.Resume(follow);
        });
    }
}
