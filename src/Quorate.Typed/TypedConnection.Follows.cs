using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Follows: the client is told every change, none twice. While it reads slowly nothing is written for it; afterwards it goes on from the
/// recent changes, or lists again where those do not go back so far. So nobody else waits, and what waits for it costs nothing.
/// Replies stay behind the changes that they show, so that pages and changes come in one order (primitives.md §6).
/// </summary>
internal sealed partial class TypedConnection
{
    /// <summary>Follows of one connection.</summary>
    private const int MostFollows = 64 * 1024;

    /// <summary>A larger change is written for as many as one turn may write for, and for the others in the next ones.</summary>
    private const int LargeEvent = 4 * 1024;

    private readonly SortedDictionary<long, RowFollow> _follows = [];
    private readonly Queue<RowFollow> _lateFollows = new();

    private bool Follow(long id, ref ByteReader r)
    {
        long version = r.Int64();
        var kind = (PrimitiveKind)r.Byte();
        var name = r.Sized();
        var from = r.Sized();
        var to = r.Sized();
        if (r.Failed || !r.AtEnd) return false;
        if (_follows.ContainsKey(id) || _watches.ContainsKey(id))
            RefuseFrame(ClientFrame.Follow, id, AnswerCode.Invalid, "this client has a watch of that id");
        else if (_follows.Count == MostFollows)
            RefuseFrame(ClientFrame.Follow, id, AnswerCode.Invalid, string.Create(s_plain, $"a client may follow {MostFollows:N0} ranges"));
        else if (TryCharge(ClientFrame.Follow, id, kind, FollowCost(name.Length, from.Length, to.Length)))
        {
            long applied = _sessions.LastZxid;
            _face.KeepChanges(applied);
            var follow = _face.Follows.Add(this, id, kind, name, from.ToArray(), to.ToArray());
            _follows.Add(id, follow);
            _face.Tally.Watches++;
            bool goesOn = version >= _face.Recent.Since && version <= applied;
            WriteFollowing(id, goesOn ? version : applied, goesOn);
            if (!goesOn) return true;
            long next = _face.Recent.FirstBehind(version, follow.Range);
            if (next < _face.Recent.End) BeLate(follow, next);
            TellLate();
        }
        return true;
    }

    private bool Unfollow(long id)
    {
        if (!_follows.Remove(id, out var follow)) return true;
        Charge(-FollowCost(follow.Range.Scope.Length - 1, follow.Range.From.Length, follow.Range.To.Length));
        _face.Follows.Remove(follow);
        _face.Tally.Watches--;
        return true;
    }

    /// <summary>A change that somebody follows here.</summary>
    /// <param name="follow">Who.</param>
    /// <param name="place">Where it is among the recent ones.</param>
    /// <param name="frame">It; empty when it is not there any more.</param>
    /// <param name="isLast">No other change of its version follows for this one.</param>
    internal void Tell(RowFollow follow, long place, ReadOnlySpan<byte> frame, bool isLast)
    {
        if (_stage != Stage.Open) return;
        BeginTurn();
        if (frame.IsEmpty || !HasRoom || (frame.Length > LargeEvent && _shares.Turns.IsOver))
        {
            BeLate(follow, place);
            return;
        }
        Write(follow, frame, isLast);
        Flush();
    }

    private void Write(RowFollow follow, ReadOnlySpan<byte> frame, bool isLast)
    {
        var to = Out.Take(frame.Length);
        frame.CopyTo(to);
        BinaryPrimitives.WriteInt64LittleEndian(to[RecentChanges.IdAt..], follow.Id);
        to[RecentChanges.LastAt] = isLast ? (byte)1 : (byte)0;
        Spend(frame.Length);
        _face.Tally.Sent++;
    }

    private void WriteFollowing(long id, long version, bool goesOn)
    {
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Following);
        Out.Int64(id);
        Out.Int64(version);
        Out.Bool(goesOn);
        EndFrame(start);
    }

    private void BeLate(RowFollow follow, long next)
    {
        follow.Next = next;
        _face.Follows.Suspend(follow);
        _lateFollows.Enqueue(follow);
        _shares.Backlog.Add(this);
    }

    /// <summary>True: what this client follows was told up to the applied position. Never called between two positions.</summary>
    private bool TellLate()
    {
        while (_stage == Stage.Open && _lateFollows.TryPeek(out var follow))
        {
            if (!follow.IsOver && !TellLate(follow)) return false;
            _lateFollows.Dequeue();
            if (!follow.IsOver) _face.Follows.Resume(follow);
        }
        return true;
    }

    private bool TellLate(RowFollow follow)
    {
        var recent = _face.Recent;
        while (MayGoOn())
        {
            if (!recent.Has(follow.Next))
            {
                WriteFollowing(follow.Id, _sessions.LastZxid, false);
                return true;
            }
            int looks = LooksATime;
            follow.Next = recent.Find(follow.Range, follow.Next, ref looks);
            _shares.Turns.Spend((LooksATime - looks) * LookBytes);
            if (looks == 0) continue;
            if (follow.Next == recent.End) return true;
            Write(follow, recent.FrameAt(follow.Next), recent.EndsVersion(follow.Range, follow.Next));
            follow.Next = recent.After(follow.Next);
        }
        return false;
    }

    /// <summary>Changes of other rows that are passed before others get their turn, and what one costs that, as written bytes do.</summary>
    private const int LooksATime = 4096, LookBytes = 32;
}
