using System.Buffers.Binary;
using System.Globalization;
using Quorate.Primitives;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Holds the follows of one connection, which deliver every change of a range exactly once (primitives.md §6). Nothing is buffered for a
/// slow reader, so it delays no other client: it later continues from <see cref="RecentChanges"/>, or lists the range again if those do
/// not reach back far enough. Replies are sent after the changes that they reflect, so pages and changes arrive in one order.
/// </summary>
internal sealed class ConnectionFollows
{
    private const int MaxFollows = 64 * 1024;

    private readonly SortedDictionary<long, RowFollow> _follows = [];

    private readonly FramedConnection _client;
    private readonly FollowFeed _feed;

    /// <summary>Null while no follow is late.</summary>
    private LateFollows? _late;

    /// <summary>Whether follows may still be in an index that has stopped. They must join the late ones before any reply is sent.</summary>
    private bool _hasStoppedFollows;

    /// <summary>Whether the client has shown that it knows progress and branch frames.</summary>
    private bool _acceptsProgress;

    /// <summary>The last branch that was sent to the client.</summary>
    private uint _branch;

    public ConnectionFollows(TypedConnection connection)
    {
        _client = connection;
        _feed = connection.Frontend.Feed;
        Interests = new InterestRequests(connection, OnInterestSettled);
        connection.Frontend.HistoryKeeper.Add(this);
    }

    public InterestRequests Interests { get; }

    /// <summary>Gets or sets the index in the list of <see cref="HistoryKeeper"/>.</summary>
    public int ListIndex { get; set; }

    public bool IsLate => _late is not null;

    public bool IsFallingBehind => _late is { IsFallingBehind: true };

    /// <inheritdoc cref="LateFollows.HeldBytes"/>
    public long HeldBytes => _late?.HeldBytes ?? 0;

    public bool Contains(long id) => _follows.ContainsKey(id);

    /// <returns><see langword="false"/> if the frame cannot be decoded.</returns>
    public bool Add(long id, bool isIdInUse, ref ByteReader r)
    {
        long version = r.Int64();
        var kind = (PrimitiveKind)r.Byte();
        var name = r.Sized();
        var from = r.Sized();
        var to = r.Sized();
        FollowOrigin? origin = r.AtEnd ? null : FollowOrigin.Read(ref r);
        if (r.Failed || !r.AtEnd)
            return false;
        if (isIdInUse)
            _client.RefuseFrame(ClientFrame.Follow, id, AnswerCode.Invalid, "the ID is already used by a watch or follow");
        else if (_follows.Count == MaxFollows)
            _client.RefuseFrame(
                ClientFrame.Follow,
                id,
                AnswerCode.Invalid,
                string.Create(CultureInfo.InvariantCulture, $"a client may follow at most {MaxFollows:N0} ranges")
            );
        else if (_client.Charges.TryCharge(ClientFrame.Follow, id, kind, CostOf(name.Length, from.Length, to.Length)))
        {
            var range = new FollowedRange([(byte)kind, .. name], from.ToArray(), to.ToArray());
            Begin(_feed.Add(this, id, range, _client.Sessions.LastZxid), new FollowRequest(version, origin));
        }
        return true;
    }

    /// <summary>Confirms a new follow, but not before other replicas keep its changes too (watches.md §1, InterestFirst).</summary>
    private void Begin(RowFollow follow, FollowRequest request)
    {
        _follows.Add(follow.Id, follow);
        follow.Request = request;
        _acceptsProgress |= request.Origin is not null;
        _client.Frontend.Metrics.Watches++;
        _client.Sessions.OnFrontendWork();
        bool requests = Interests.ShouldRequest(follow);
        bool waits = requests && !follow.History.HasInterest;
        Mutants.Swap(Mutant.FollowConfirmedBeforeInterest, ref waits, false);
        if (!waits)
            Confirm(follow, request);
        if (requests)
            Interests.Add(follow);
        Interests.Submit();
    }

    private void OnInterestSettled(RowFollow follow)
    {
        if (follow.IsRemoved || follow.Request is not { } request)
            return;
        _client.BeginOutput();
        Confirm(follow, request);
        _client.FlushOutput();
    }

    /// <summary>Tells the client after which version it receives all changes, and starts to send them.</summary>
    private void Confirm(RowFollow follow, FollowRequest request)
    {
        follow.Request = null;
        if (!follow.History.HasInterest && InterestRequests.NeedsInterest(follow))
            _client.Frontend.HistoryKeeper.OnEarlyFollow();
        long applied = _client.Sessions.LastZxid;
        long start = Math.Max(request.Origin?.Earliest ?? request.Version, follow.History.Since);
        bool hasVersion = request.Version > 0 && request.Version <= applied;
        bool continues = hasVersion && start <= request.Version && SharesHistory(follow, request);
        bool resumesTopic = hasVersion && follow.Range.Kind == PrimitiveKind.Topic && start <= applied; // from its oldest kept message
        if (!continues && !resumesTopic)
            start = applied;
        bool isOmitted = request.Version >= follow.History.Omitted.After && request.Version < follow.History.Omitted.Through;
        WriteBranch();
        WriteFollowing(follow.Id, start, continues, request.Origin is null ? null : isOmitted);
        long next = start >= follow.History.LastChange ? _feed.Recent.End : _feed.Recent.FirstAfter(start, follow.Range);
        if (next < _feed.Recent.End)
            MarkLate(follow, next);
        else
            _feed.Live.Add(follow);
    }

    /// <summary>Checks that a follow's version was applied here too, and also its last change if that is recent (watches.md §5).</summary>
    private bool SharesHistory(RowFollow follow, FollowRequest request)
    {
        var history = _client.Frontend.Store.History;
        if (request.Origin is { Branch: not 0 and var branch } && !history.Lineage.Contains(branch, request.Version))
            return false;
        bool isLost = history.Skipped.Contains(request.Version);
        Mutants.Swap(Mutant.SkippedVersionResumed, ref isLost, false);
        if (isLost)
            return false;
        return request.Origin is not { Checksum: not 0 } origin
            || origin.LastChange <= follow.History.Since
            || _feed.Recent.Contains(follow.Range, origin.LastChange, origin.Checksum);
    }

    public void Remove(long id)
    {
        if (!_follows.Remove(id, out var follow))
            return;
        _client.Charges.Charge(-CostOf(follow.Range.Scope.Length - 1, follow.Range.From.Length, follow.Range.To.Length));
        _feed.Remove(follow);
        _client.Frontend.Metrics.Watches--;
    }

    public void Close()
    {
        _client.Frontend.Metrics.Watches -= _follows.Count;
        _client.Frontend.RemoveLater(_follows.Values, _feed.Remove);
        Interests.ReleaseReserved();
        _client.Frontend.HistoryKeeper.Remove(this);
    }

    /// <summary>Requests the interests that are due, unless another follow has checked them in this sweep.</summary>
    public void RenewInterests(long sweep)
    {
        _client.Shares.Meter.Spend((long)Work.Lookup * (1 + _follows.Count));
        foreach (var follow in _follows.Values)
        {
            if (follow.History.CheckedInSweep != sweep && Interests.ShouldRequest(follow))
                Interests.Add(follow);
            follow.History.CheckedInSweep = sweep;
        }
        Interests.Submit();
    }

    /// <summary>Tells the client that its follows have all changes up to the applied version, if that is so (watches.md §3).</summary>
    public void SendProgress()
    {
        if (!_acceptsProgress || _follows.Count == 0 || IsLate || !_client.IsOpen || !_client.AcceptsFrames)
            return;
        _client.BeginOutput();
        int start = TypedFrames.Begin(_client.Out, (byte)MemberFrame.Progress);
        _client.Out.Int64(_client.Sessions.LastZxid);
        _client.EndFrame(start);
        _client.FlushOutput();
    }

    /// <summary>Tells the client of a new branch. The frame cannot wait for a slow reader, because later versions depend on it.</summary>
    public void SendBranch()
    {
        bool sends = _follows.Count > 0 && _client.IsOpen;
        Mutants.Swap(Mutant.BranchUnannounced, ref sends, false);
        if (!sends)
            return;
        _client.BeginOutput();
        WriteBranch();
        _client.FlushOutput();
    }

    private void WriteBranch()
    {
        uint current = _client.Frontend.Store.History.Lineage.Current;
        if (!_acceptsProgress || _branch == current)
            return;
        _branch = current;
        int start = TypedFrames.Begin(_client.Out, (byte)MemberFrame.Branch);
        _client.Out.UInt32(current);
        _client.EndFrame(start);
    }

    /// <summary>Sends a change, or marks the follow as late if the change cannot be written now.</summary>
    /// <param name="position">The position of the change in <see cref="RecentChanges"/>.</param>
    /// <param name="frame">The encoded change, or an empty span if it has been dropped.</param>
    /// <param name="isLast">Whether this is the last change of its version in the range.</param>
    public void Notify(RowFollow follow, long position, ReadOnlySpan<byte> frame, bool isLast)
    {
        if (!_client.IsOpen)
            _feed.Live.Remove(follow);
        else if (frame.IsEmpty || IsLate || _client.EventCapacity <= 0 || !_client.Shares.Meter.MayStep(TurnActivity.Notifying))
            MarkLate(follow, position);
        else
        {
            _client.BeginOutput();
            Write(follow, frame, isLast);
            _client.FlushOutput();
        }
    }

    /// <summary>Tells the client that a follow continues at the applied version, because the changes before it were dropped.</summary>
    public void WriteGap(RowFollow follow) => WriteFollowing(follow.Id, _client.Sessions.LastZxid, false);

    public void Write(RowFollow follow, ReadOnlySpan<byte> frame, bool isLast)
    {
        int start = _client.Out.Length;
        var to = _client.Out.Take(frame.Length);
        frame.CopyTo(to);
        BinaryPrimitives.WriteInt64LittleEndian(to[RecentChanges.IdAt..], follow.Id);
        to[RecentChanges.LastAt] = isLast ? (byte)1 : (byte)0;
        _client.EndFrame(start);
    }

    private void WriteFollowing(long id, long version, bool continues, bool? isElsewhere = null)
    {
        int start = _client.BeginFrame(MemberFrame.Following, id, version);
        _client.Out.Bool(continues);
        if (isElsewhere is { } flag)
            _client.Out.Bool(flag);
        _client.EndFrame(start);
    }

    /// <summary>Hides a follow from changes. It reads the recent changes instead, so it costs a change nothing.</summary>
    private void MarkLate(RowFollow follow, long next)
    {
        _client.Shares.Meter.Spend(Work.Change);
        follow.Index?.Remove(follow);
        (_late ??= new(_client, this)).Add(follow, next);
        _client.ScheduleCatchUp();
    }

    public void OnIndexStopped()
    {
        _client.Shares.Meter.Spend(Work.Visit);
        _hasStoppedFollows = true;
        _late ??= new(_client, this);
        _client.ScheduleCatchUp();
    }

    private void TakeStoppedFollows()
    {
        _hasStoppedFollows = false;
        _client.Shares.Meter.Spend((long)Work.Lookup * _follows.Count);
        foreach (var follow in _follows.Values)
        {
            if (follow.Index?.StoppedAt is not { } position)
                continue;
            (follow.Index, follow.ListIndex) = (null, -1);
            _late!.Add(follow, follow.Range.Held >= 0 ? follow.Range.Held : position);
        }
    }

    /// <summary>Takes the last frame out of the output if it would overtake changes that it reflects (watches.md §1).</summary>
    /// <returns><see langword="false"/> if the frame may be sent now.</returns>
    public bool TryHoldReply(int start)
    {
        bool isHeld = IsLate;
        Mutants.Swap(Mutant.ReplyPassesLateChanges, ref isHeld, false);
        if (!isHeld)
            return false;
        _late!.Hold(_client.Out.Written[start..]);
        _client.Out.Length = start;
        return true;
    }

    /// <summary>Sends the changes that late follows have missed, and the replies between them.</summary>
    public void SendLate()
    {
        if (!_client.Sessions.IsApplying)
            _feed.CompleteVersion();
        if (_hasStoppedFollows)
            TakeStoppedFollows();
        if (_late?.Continue() == true)
            _late = null;
    }

    /// <summary>The name is kept twice: by the range, and by the index of primitives.</summary>
    private static long CostOf(int name, int from, int to) => ClientMemory.FollowBytes + 2L * name + from + to;
}
