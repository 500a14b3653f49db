using System.Text;
using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// Rows that are followed over lost connections (primitives.md §6). The client watches first and then lists, page by page; a change to a
/// row whose page has not come is dropped, since that page shows it: a member's replies stand behind all changes that they show.
/// After a lost connection it goes on behind the last version that it has seen whole, also in the middle of a list. Where a member does not
/// remember so much it lists again, and tells the differences.
/// </summary>
internal sealed partial class ClientCore
{
    /// <summary>Rows of one page; a member sends fewer when they are large.</summary>
    private const int PageRows = 4096;

    private readonly SortedDictionary<long, Follow> _follows = [], _pages = [];

    /// <summary>
    /// The newest reply on this connection. All changes up to it were told before it came: so who follows what seldom changes can go on
    /// from a late version, too.
    /// </summary>
    private long _toldTo;

    /// <summary>Begins to follow. What is there is told first, then each change.</summary>
    public void Begin(Follow follow)
    {
        if (_closing)
        {
            follow.OnUnavailable("");
            return;
        }
        Await(follow);
        Start(follow);
    }

    /// <summary>
    /// Tells nothing more. <see cref="Resume"/> goes on: a caller that is slow so needs no memory for what it has not looked at.
    /// </summary>
    public void Pause(Follow follow)
    {
        if (!_follows.TryGetValue(follow.Id, out var known) || known != follow) return; // else it was another partition's
        _follows.Remove(follow.Id);
        AwaitNoMore(follow);
        _pages.Remove(follow.Page);
        Halt(follow);
        WriteUnwatch(follow.Id);
    }

    /// <summary>Goes on where <see cref="Pause(Follow)"/> stopped: no change is left out, unless it was long ago.</summary>
    public void Resume(Follow follow)
    {
        if (_closing) follow.OnUnavailable("");
        else if (!_follows.ContainsKey(follow.Id)) Start(follow);
    }

    private void Start(Follow follow)
    {
        follow.Id = ++_id; // what is still on its way for an older one is not mistaken
        _follows.Add(follow.Id, follow);
        _toAsk.Enqueue(follow.Id);
    }

    private void Halt(Follow follow)
    {
        if (follow.IsHeard && _toldTo > follow.ToldBefore) follow.Whole = Math.Max(follow.Whole, _toldTo);
        (follow.IsHeard, follow.Page) = (false, 0);
    }

    /// <summary>Another connection: its member knows of no follow, and each begins behind what was seen whole.</summary>
    private void FollowAgain()
    {
        foreach (var follow in _follows.Values)
        {
            Halt(follow);
            _toAsk.Enqueue(follow.Id);
        }
        _pages.Clear();
        _toldTo = 0;
    }

    /// <summary>What members show must not be older than anything that this client has seen.</summary>
    private long Newest
    {
        get
        {
            long zxid = _zxid;
            Mutants.Swap(Mutant.FollowShowsOlderPage, ref zxid, 0);
            return zxid;
        }
    }

    private void SendFollow(long id)
    {
        if (_pages.TryGetValue(id, out var listed)) WritePage(listed);
        else if (_follows.TryGetValue(id, out var follow)) WriteFollow(follow);
    }

    private void WriteFollow(Follow follow)
    {
        follow.EnterHistory(_history);
        long version = follow.Whole;
#if MUTANTS
        if (Mutants.On(Mutant.FollowListsFirst))
        {
            version = 0;
            if (follow.Listed is not null)
            {
                List(follow);
                return;
            }
        }
#endif
        var w = _connection!.Output;
        int frame = TypedFrames.Begin(w, (byte)ClientFrame.Follow);
        w.Int64(follow.Id);
        w.Int64(Newest);
        w.Int64(version);
        w.Byte((byte)follow.Kind);
        w.Sized(follow.Name);
        w.Sized(follow.From);
        w.Sized(follow.To);
        TypedFrames.End(w, frame);
        _connection.Flush();
    }

    private void WritePage(Follow follow)
    {
        var w = _connection!.Output;
        int frame = TypedFrames.Begin(w, (byte)ClientFrame.Ask);
        w.Int64(follow.Page);
        w.Int64(Newest);
        w.Bool(false); // as new as what this member has told is enough
        w.Byte((byte)follow.Kind);
        w.Sized(follow.Name);
        w.Byte((byte)DataOperation.Read);
        default(FenceMark).Write(w);
        w.Sized(follow.Listed);
        w.Sized(follow.To);
        w.Bool(false);
        w.Bool(true);
        w.Int32(PageRows);
        TypedFrames.End(w, frame);
        _connection.Flush();
    }

    private bool HearFollowing(ref ByteReader r)
    {
        long id = r.Int64(), version = r.Int64();
        bool goesOn = r.Bool();
        if (r.Failed) return false;
        See(version);
        if (!_follows.TryGetValue(id, out var follow)) return true;
        (follow.IsHeard, follow.WasAnswered, follow.ToldBefore, follow.Whole) = (true, true, _toldTo, version);
#if MUTANTS
        if (Mutants.On(Mutant.FollowListsFirst)) goesOn = true;
#endif
        if (!goesOn && follow.HasBegun) NoteMissed(follow);
        if (!goesOn && follow.IsListed)
        {
            follow.Listed = follow.From;
            follow.List++;
        }
        if (!follow.IsListed)
        {
            follow.Listed = null;
            AwaitNoMore(follow); // it has begun, and goes on through outages as one does that lists
        }
        if (follow.Listed is not null) List(follow);
        else if (!goesOn) follow.Miss(version);
        return true;
    }

    /// <summary>What a row was in between is told to nobody: only this line says so.</summary>
    private void NoteMissed(Follow follow) => _notes.Note(NoteKind.ClientMissed, 1,
        $"{Server} does not remember all that became of the {follow.Kind} \"{Encoding.UTF8.GetString(follow.Name)}\" since this "
        + "client heard of it last: who follows it goes on from what is there now");

    /// <summary>Asks for the next page.</summary>
    private void List(Follow follow)
    {
        _pages.Remove(follow.Page);
        _pages.Add(follow.Page = ++_id, follow);
        _toAsk.Enqueue(follow.Page);
    }

    private bool HearEvent(ref ByteReader r)
    {
        long id = r.Int64(), version = r.Int64();
        bool isLast = r.Bool();
        var key = r.Sized();
        bool isThere = r.Bool();
        var value = r.Sized();
        if (r.Failed) return false;
        See(version);
        if (!_follows.TryGetValue(id, out var follow)) return true;
        if (follow.HasListed(key)) follow.Hear(key, version, isThere, value);
        Mutants.Swap(Mutant.FollowGoesOnFromPart, ref isLast, true);
        if (!isLast) return true;
        follow.Whole = version;
        if (follow.Listed is null) follow.TellWhole(version);
        return true;
    }

    /// <summary>A reply that answers no question is a page.</summary>
    private bool HearPage(long id, long zxid, AnswerCode code, ref ByteReader r)
    {
        if (!_pages.Remove(id, out var follow)) return true;
        follow.Page = 0;
        if (code != AnswerCode.Done)
        {
            End(follow, code, r.Text());
            return true;
        }
        byte[] last = follow.Listed!;
        for (int left = r.Count(16); left > 0; left--)
        {
            var key = r.Sized();
            long version = r.Int64();
            var value = r.Sized();
            if (r.Failed) return false;
            follow.Hear(key, version, value);
            if (left == 1) last = [.. key, 0]; // nothing comes between a key and this one
        }
        bool hasMore = r.Bool();
        if (r.Failed || (hasMore && last == follow.Listed)) return false;
        follow.Listed = last;
        follow.Whole = Math.Max(follow.Whole, zxid);
        if (!_follows.ContainsKey(follow.Id)) return true; // its caller has paused it meanwhile
        if (hasMore)
        {
            List(follow);
            return true;
        }
        follow.EndList(zxid);
        AwaitNoMore(follow);
#if MUTANTS
        if (Mutants.On(Mutant.FollowListsFirst)) _toAsk.Enqueue(follow.Id);
#endif
        return true;
    }

    private void End(Follow follow, AnswerCode code, string reason)
    {
        Pause(follow);
        if (code == AnswerCode.NotAllowed) follow.OnNotAllowed(reason);
        else follow.OnRefused(reason);
    }
}
