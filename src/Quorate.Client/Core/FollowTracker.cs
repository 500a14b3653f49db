using System.Text;
using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// Follows ranges of rows across reconnects (primitives.md §6). It subscribes first and then lists the rows page by page. A change to a row
/// whose page has not arrived is dropped: that page will include it, because a member sends a reply after all changes that the reply
/// reflects. After a reconnect it resumes from the last version that it received completely, even in the middle of a list. If the member no
/// longer has those changes, it lists again and reports the differences, unless the follow ends at a gap.
/// </summary>
/// <param name="leaveMember">Disconnects with a reason, so that the session continues at the next member.</param>
internal sealed class FollowTracker(
    SessionChannel channel,
    CallTimeouts timeouts,
    PendingReads reads,
    MemberDialer dialer,
    IEventLog log,
    Action<string> leaveMember
)
{
    /// <summary>The maximum number of rows in a page. A member sends fewer if they are large.</summary>
    private const int PageRows = 4096;

    private readonly SortedDictionary<long, Follow> _follows = [];
    private readonly SortedDictionary<long, Follow> _pages = [];

    /// <summary>The last branch that the member has named on this connection, or 0.</summary>
    private uint _branch;

    /// <summary>The follow whose state is being changed.</summary>
    private Follow? _updating;

    /// <summary>
    /// Gets or sets the version of the newest reply on this connection. All changes up to that version were sent before the reply, so a
    /// follow of rows that rarely change can resume from a recent version, too.
    /// </summary>
    public long LastReplyVersion { get; set; }

    /// <summary>Starts a follow. It receives the existing rows first, and then each change.</summary>
    public void Begin(Follow follow)
    {
        if (channel.IsClosed)
        {
            follow.OnUnavailable("");
            return;
        }
        timeouts.Start(follow);
        Start(follow);
    }

    /// <summary>Stops the notifications until <see cref="Resume"/>, so that nothing is buffered for a slow caller.</summary>
    public void Pause(Follow follow)
    {
        if (!_follows.TryGetValue(follow.Id, out var known) || known != follow)
            return; // it may belong to another partition
        _follows.Remove(follow.Id);
        timeouts.Stop(follow);
        _pages.Remove(follow.PageId);
        Suspend(follow);
        channel.SendUnwatch(follow.Id);
    }

    /// <summary>Continues a paused follow. No change is skipped as long as the member still has it.</summary>
    public void Resume(Follow follow)
    {
        if (channel.IsClosed)
            follow.OnUnavailable("");
        else if (!_follows.ContainsKey(follow.Id))
            Start(follow);
    }

    private void Start(Follow follow)
    {
        follow.Id = reads.EnqueueNew(); // a new id, so that events still in transit for the old one are ignored
        _follows.Add(follow.Id, follow);
    }

    private void Suspend(Follow follow)
    {
        if (follow.IsConfirmed && LastReplyVersion > follow.ReplyVersionAtConfirmation)
            follow.CompleteVersion = Math.Max(follow.CompleteVersion, LastReplyVersion);
        follow.IsConfirmed = false;
        follow.PageId = 0;
    }

    /// <summary>Queues all follows for a new connection. Each resumes from its last complete version.</summary>
    public void Requeue()
    {
        foreach (var follow in _follows.Values)
        {
            Suspend(follow);
            reads.Enqueue(follow.Id);
        }
        _pages.Clear();
        LastReplyVersion = 0;
        _branch = 0;
    }

    /// <summary>Gets the version that the member must have applied: the newest one that the client has seen.</summary>
    private long MinVersion
    {
        get
        {
            long zxid = channel.Zxid;
            Mutants.Swap(Mutant.FollowShowsOlderPage, ref zxid, 0);
            return zxid;
        }
    }

    public void Send(long id)
    {
        if (_pages.TryGetValue(id, out var listed))
            WritePage(listed);
        else if (_follows.TryGetValue(id, out var follow))
            WriteFollow(follow);
    }

    private void WriteFollow(Follow follow)
    {
        _updating = follow;
        follow.EnterHistory(channel.History);
        EndUpdate();
        long version = follow.CompleteVersion;
#if MUTANTS
        if (Mutants.On(Mutant.FollowListsFirst))
        {
            version = 0;
            if (follow.NextKeyToList is not null)
            {
                RequestPage(follow);
                return;
            }
        }
#endif
        var w = channel.Begin(ClientFrame.Follow, out int frame);
        w.Int64(follow.Id);
        w.Int64(MinVersion);
        w.Int64(version);
        w.Byte((byte)follow.Kind);
        w.Sized(follow.Name);
        w.Sized(follow.From);
        w.Sized(follow.To);
        if (channel.Features.HasFlag(TypedFeatures.FollowOrigins))
            follow.Origin.Write(w);
        channel.Send(w, frame);
    }

    private void WritePage(Follow follow)
    {
        var w = channel.Begin(ClientFrame.Ask, out int frame);
        w.Int64(follow.PageId);
        w.Int64(MinVersion);
        w.Bool(false); // not linearizable: the page need only be as new as the events sent so far
        w.Byte((byte)follow.Kind);
        w.Sized(follow.Name);
        w.Byte((byte)DataOperation.Read);
        default(FenceMark).Write(w);
        w.Sized(follow.NextKeyToList);
        w.Sized(follow.To);
        w.Bool(false);
        w.Bool(true);
        w.Int32(PageRows);
        channel.Send(w, frame);
    }

    public bool ReceiveFollowing(ref ByteReader r)
    {
        long id = r.Int64();
        long version = r.Int64();
        bool continues = r.Bool();
        bool isElsewhere = !r.AtEnd && r.Bool();
        if (r.Failed)
            return false;
        channel.Observe(version);
        if (!_follows.TryGetValue(id, out var follow))
            return true;
        _updating = follow;
        Mutants.Swap(Mutant.FollowListsFirst, ref continues, true);
        if (isElsewhere && ++follow.MembersTried < dialer.Servers.Count)
            leaveMember("the member has loaded a snapshot without the changes that a watch needs"); // watches.md §4
        else if (!continues && follow is { HasBegun: true, EndsAtGap: true })
        {
            Pause(follow);
            follow.OnMissed(version);
        }
        else
            Confirm(follow, version, continues);
        return true;
    }

    private void Confirm(Follow follow, long version, bool continues)
    {
        follow.Confirm(version, continues);
        follow.Branch = _branch;
        follow.ReplyVersionAtConfirmation = LastReplyVersion;
        if (!continues && follow.HasBegun)
            LogGap(follow);
        if (!follow.IsListable)
            follow.NextKeyToList = null;
        else if (!continues)
        {
            follow.NextKeyToList = follow.From;
            follow.ListNumber++;
        }
        if (follow.NextKeyToList is not null)
        {
            RequestPage(follow);
            return;
        }
        timeouts.Stop(follow); // it has started, and now outlasts outages
        if (!continues)
            follow.ReportGap(version);
    }

    /// <summary>Logs that changes were missed, which callers are not otherwise told. Readers of logs and countdowns lose nothing.</summary>
    private void LogGap(Follow follow) =>
        log.Log(
            LogEvent.ClientMissed,
            follow.Kind is PrimitiveKind.Log or PrimitiveKind.Countdown ? Severity.Debug : Severity.Warning,
            $"{dialer.Server} no longer has all changes to the {follow.Kind} \"{Encoding.UTF8.GetString(follow.Name)}\" since this "
                + "client's last update; the client resumes from the current state, and intermediate changes are skipped"
        );

    public bool ReceiveProgress(ref ByteReader r)
    {
        long version = r.Int64();
        if (r.Failed)
            return false;
        channel.Observe(version);
        LastReplyVersion = version;
        foreach (var follow in _follows.Values.Where(static follow => follow.EndsAtGap).ToArray())
            follow.ReceiveProgress(version);
        return true;
    }

    public bool ReceiveBranch(ref ByteReader r)
    {
        uint branch = r.UInt32();
        if (r.Failed)
            return false;
        _branch = branch;
        foreach (var follow in _follows.Values.Where(static follow => follow.IsConfirmed))
            follow.Branch = branch;
        return true;
    }

    private void RequestPage(Follow follow)
    {
        _pages.Remove(follow.PageId);
        follow.PageId = reads.EnqueueNew();
        _pages.Add(follow.PageId, follow);
    }

    public bool ReceiveEvent(ref ByteReader r)
    {
        long id = r.Int64();
        long version = r.Int64();
        bool isLast = r.Bool();
        var key = r.Sized();
        bool exists = r.Bool();
        var value = r.Sized();
        if (r.Failed)
            return false;
        channel.Observe(version);
        if (!_follows.TryGetValue(id, out var follow))
            return true;
        _updating = follow;
        follow.Receive(key, version, exists, value, isLast);
        Mutants.Swap(Mutant.FollowGoesOnFromPart, ref isLast, true);
        if (!isLast)
            return true;
        follow.CompleteVersion = version;
        if (follow.NextKeyToList is null)
            follow.ReportConsistent(version);
        return true;
    }

    /// <summary>Handles a reply that belongs to no query, and may therefore be a page.</summary>
    public bool ReceivePage(long id, long zxid, AnswerCode code, ref ByteReader r)
    {
        if (!_pages.Remove(id, out var follow))
            return true;
        _updating = follow;
        follow.PageId = 0;
        if (code != AnswerCode.Done)
        {
            End(follow, code, r.Text());
            return true;
        }
        byte[] last = follow.NextKeyToList!;
        for (int left = r.Count(16); left > 0; left--)
        {
            var key = r.Sized();
            long version = r.Int64();
            var value = r.Sized();
            if (r.Failed)
                return false;
            follow.Receive(key, version, value);
            if (left == 1)
                last = [.. key, 0]; // the smallest key after it
        }
        bool hasMore = r.Bool();
        if (r.Failed || (hasMore && last == follow.NextKeyToList))
            return false;
        follow.NextKeyToList = last;
        follow.CompleteVersion = Math.Max(follow.CompleteVersion, zxid);
        if (!_follows.ContainsKey(follow.Id))
            return true; // its caller has paused it meanwhile
        if (hasMore)
        {
            RequestPage(follow);
            return true;
        }
        follow.EndList(zxid);
        timeouts.Stop(follow);
        Mutants.Run(Mutant.FollowListsFirst, () => reads.Enqueue(follow.Id));
        return true;
    }

    public void OnRefused(long id, AnswerCode code, string reason)
    {
        if (_follows.TryGetValue(id, out var follow) || _pages.TryGetValue(id, out follow))
            End(follow, code, reason);
    }

    public void Fail(Follow follow, string reason)
    {
        Pause(follow);
        follow.OnUnavailable(reason);
    }

    /// <summary>Forgets all calls without notifying them.</summary>
    public void Clear()
    {
        _updating?.IsDamaged = true;
        EndUpdate();
        _follows.Clear();
        _pages.Clear();
    }

    /// <summary>Reports that the last frame was handled without an exception.</summary>
    public void EndUpdate() => _updating = null;

    public void FailAll(string reason)
    {
        foreach (var follow in _follows.Values.ToArray())
            Fail(follow, reason);
    }

    private void End(Follow follow, AnswerCode code, string reason)
    {
        Pause(follow);
        if (code == AnswerCode.NotAllowed)
            follow.OnNotAllowed(reason);
        else
            follow.OnRefused(reason);
    }
}
