namespace Quorate.Runtime.Sessions;

/// <summary>A member's vote that a session is silent, with its log time and its position among that member's votes.</summary>
internal readonly record struct SilenceVote(byte Member, long AtMillis, ulong Run, long Number);

/// <summary>
/// Holds the members' votes that sessions are silent (sessions.md §8). They are part of the <see cref="SessionTable"/>, and exist only if
/// requests are ordered.
/// </summary>
internal sealed class SilenceVotes
{
    private readonly SortedDictionary<long, List<SilenceVote>> _bySession = [];
    private readonly SortedDictionary<byte, (ulong Run, long Number)> _lastByMember = [];

    /// <summary>Records a vote's position. Returns false if that vote or a later one of the member was already seen.</summary>
    public bool TryAdvance(byte member, ulong run, long number)
    {
        if (_lastByMember.TryGetValue(member, out var last) && (run, number).CompareTo(last) <= 0)
            return false;
        _lastByMember[member] = (run, number);
        return true;
    }

    /// <summary>Returns the current votes that the session is silent.</summary>
    public IReadOnlyList<SilenceVote> On(long session) => _bySession.TryGetValue(session, out var votes) ? votes : [];

    /// <summary>Records a member's vote in place of its previous one.</summary>
    public void Cast(long session, SilenceVote vote)
    {
        var votes = GetOrAdd(session);
        votes.RemoveAll(v => v.Member == vote.Member);
        votes.Add(vote);
    }

    /// <summary>Withdraws a member's vote, unless the vote is newer than the withdrawal.</summary>
    public void Withdraw(long session, byte member, ulong run, long number)
    {
        if (!_bySession.TryGetValue(session, out var votes))
            return;
        votes.RemoveAll(v => v.Member == member && (v.Run, v.Number).CompareTo((run, number)) < 0);
        if (votes.Count == 0)
            _bySession.Remove(session);
    }

    /// <summary>Discards the votes on one session.</summary>
    public void Remove(long session) => _bySession.Remove(session);

    /// <summary>Discards all votes. The members' positions stay, so that an old vote cannot be replayed.</summary>
    public void Discard() => _bySession.Clear();

    /// <summary>Discards all votes and the members' positions.</summary>
    public void Reset()
    {
        _bySession.Clear();
        _lastByMember.Clear();
    }

    public void AddTo(ref Fingerprint print)
    {
        foreach (var (session, votes) in _bySession)
        foreach (var vote in votes)
        {
            print.Add(session);
            print.Add((ulong)vote.Member);
            print.Add(vote.AtMillis);
            print.Add(vote.Run);
            print.Add(vote.Number);
        }
        foreach (var (member, last) in _lastByMember)
        {
            print.Add((ulong)member);
            print.Add(last.Run);
            print.Add(last.Number);
        }
    }

    public void WriteTo(ByteWriter w)
    {
        w.Int32(_bySession.Sum(v => v.Value.Count));
        foreach (var (session, votes) in _bySession)
        foreach (var vote in votes)
        {
            w.Int64(session);
            w.Byte(vote.Member);
            w.Int64(vote.AtMillis);
            w.UInt64(vote.Run);
            w.Int64(vote.Number);
        }
        w.Int32(_lastByMember.Count);
        foreach (var (member, last) in _lastByMember)
        {
            w.Byte(member);
            w.UInt64(last.Run);
            w.Int64(last.Number);
        }
    }

    public void ReadFrom(ref ByteReader r)
    {
        for (int left = r.Count(33); left > 0; left--)
            GetOrAdd(r.Int64()).Add(new SilenceVote(r.Byte(), r.Int64(), r.UInt64(), r.Int64()));
        for (int left = r.Count(17); left > 0; left--)
            _lastByMember[r.Byte()] = (r.UInt64(), r.Int64());
    }

    private List<SilenceVote> GetOrAdd(long session)
    {
        if (!_bySession.TryGetValue(session, out var votes))
            _bySession.Add(session, votes = []);
        return votes;
    }
}
