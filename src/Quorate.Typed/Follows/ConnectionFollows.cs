using System.Buffers.Binary;
using System.Globalization;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Holds the follows of one connection, which deliver every change of a range exactly once (primitives.md §6). Nothing is buffered for a
/// slow reader, so it delays no other client: it later continues from <see cref="RecentChanges"/>, or lists the range again if those do
/// not reach back far enough. Replies are sent after the changes that they reflect, so pages and changes arrive in one order.
/// </summary>
internal sealed class ConnectionFollows(FramedConnection client)
{
    private const int MaxFollows = 64 * 1024;

    /// <summary>A larger change is written only while the turn has budget left. The remaining followers get it in later turns.</summary>
    private const int LargeChangeBytes = 4 * 1024;

    // The number of unrelated changes that are skipped in one step, and the bytes of turn budget that each costs.
    private const int SkipsPerStep = 4096;
    private const int SkipBytes = 32;

    private readonly SortedDictionary<long, RowFollow> _follows = [];
    private readonly Queue<RowFollow> _late = new();
    private readonly FollowFeed _feed = client.Frontend.Feed;

    public bool IsLate => _late.Count > 0;

    public bool Contains(long id) => _follows.ContainsKey(id);

    /// <returns><see langword="false"/> if the frame cannot be decoded.</returns>
    public bool Add(long id, bool isIdInUse, ref ByteReader r)
    {
        long version = r.Int64();
        var kind = (PrimitiveKind)r.Byte();
        var name = r.Sized();
        var from = r.Sized();
        var to = r.Sized();
        if (r.Failed || !r.AtEnd)
            return false;
        if (isIdInUse)
            client.RefuseFrame(ClientFrame.Follow, id, AnswerCode.Invalid, "the ID is already used by a watch or follow");
        else if (_follows.Count == MaxFollows)
            client.RefuseFrame(
                ClientFrame.Follow,
                id,
                AnswerCode.Invalid,
                string.Create(CultureInfo.InvariantCulture, $"a client may follow at most {MaxFollows:N0} ranges")
            );
        else if (client.Charges.TryCharge(ClientFrame.Follow, id, kind, CostOf(name.Length, from.Length, to.Length)))
        {
            long applied = client.Sessions.LastZxid;
            _feed.KeepChanges(applied);
            var follow = _feed.Follows.Add(this, id, kind, name, from.ToArray(), to.ToArray());
            _follows.Add(id, follow);
            client.Frontend.Metrics.Watches++;
            bool continues = version >= _feed.Recent.Since && version <= applied;
            bool resumesTopic = kind == PrimitiveKind.Topic && version > 0 && version <= applied; // from the oldest retained message
            if (!continues)
                version = resumesTopic ? _feed.Recent.Since : applied;
            WriteFollowing(id, version, continues);
            if (!continues && !resumesTopic)
                return true;
            long next = _feed.Recent.FirstAfter(version, follow.Range);
            if (next < _feed.Recent.End)
                MarkLate(follow, next);
            SendLate();
        }
        return true;
    }

    public void Remove(long id)
    {
        if (!_follows.Remove(id, out var follow))
            return;
        client.Charges.Charge(-CostOf(follow.Range.Scope.Length - 1, follow.Range.From.Length, follow.Range.To.Length));
        _feed.Follows.Remove(follow);
        client.Frontend.Metrics.Watches--;
    }

    public void Close()
    {
        client.Frontend.Metrics.Watches -= _follows.Count;
        foreach (var follow in _follows.Values)
            _feed.Follows.Remove(follow);
    }

    /// <summary>Sends a change, or marks the follow as late if the change cannot be written now.</summary>
    /// <param name="position">The position of the change in <see cref="RecentChanges"/>.</param>
    /// <param name="frame">The encoded change, or an empty span if it has been dropped.</param>
    /// <param name="isLast">Whether this is the last change of its version in the range.</param>
    public void Notify(RowFollow follow, long position, ReadOnlySpan<byte> frame, bool isLast)
    {
        if (!client.IsOpen)
            return;
        client.BeginOutput();
        if (frame.IsEmpty || !client.AcceptsFrames || (frame.Length > LargeChangeBytes && client.Shares.Turns.IsOver))
        {
            MarkLate(follow, position);
            return;
        }
        Write(follow, frame, isLast);
        client.FlushOutput();
    }

    private void Write(RowFollow follow, ReadOnlySpan<byte> frame, bool isLast)
    {
        var to = client.Out.Take(frame.Length);
        frame.CopyTo(to);
        BinaryPrimitives.WriteInt64LittleEndian(to[RecentChanges.IdAt..], follow.Id);
        to[RecentChanges.LastAt] = isLast ? (byte)1 : (byte)0;
        client.CountBytes(frame.Length);
        client.Frontend.Metrics.Sent++;
    }

    private void WriteFollowing(long id, long version, bool continues)
    {
        int start = client.BeginFrame(MemberFrame.Following, id, version);
        client.Out.Bool(continues);
        client.EndFrame(start);
    }

    private void MarkLate(RowFollow follow, long next)
    {
        follow.Next = next;
        _feed.Follows.Suspend(follow);
        _late.Enqueue(follow);
        client.Shares.Backlog.Add(client);
    }

    /// <summary>Sends the changes that late follows have missed. Must not be called while a version is half applied.</summary>
    /// <returns><see langword="true"/> if all follows have caught up with the applied version.</returns>
    public bool SendLate()
    {
        while (client.IsOpen && _late.TryPeek(out var follow))
        {
            if (!follow.IsRemoved && !SendLate(follow))
                return false;
            _late.Dequeue();
            if (!follow.IsRemoved)
                _feed.Follows.Resume(follow);
        }
        return true;
    }

    private bool SendLate(RowFollow follow)
    {
        var recent = _feed.Recent;
        while (client.MayWriteFrames())
        {
            if (!recent.Has(follow.Next))
            {
                WriteFollowing(follow.Id, client.Sessions.LastZxid, false);
                return true;
            }
            int skips = SkipsPerStep;
            follow.Next = recent.Find(follow.Range, follow.Next, ref skips);
            client.Shares.Turns.Spend((SkipsPerStep - skips) * SkipBytes);
            if (skips == 0)
                continue;
            if (follow.Next == recent.End)
                return true;
            Write(follow, recent.FrameAt(follow.Next), recent.EndsVersion(follow.Range, follow.Next));
            follow.Next = recent.After(follow.Next);
        }
        return false;
    }

    /// <summary>The name is kept twice: by the range, and by the index of primitives.</summary>
    private static long CostOf(int name, int from, int to) => ClientMemory.FollowBytes + 2L * name + from + to;
}
