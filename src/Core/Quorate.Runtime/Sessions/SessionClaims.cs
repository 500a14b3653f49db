namespace Quorate.Runtime.Sessions;

/// <summary>A pending move of a session to another member, and the members that have vouched for it so far.</summary>
internal sealed record SessionClaim(Attachment For, int TimeoutMillis, byte[] VouchedBy);

/// <summary>
/// Holds the pending moves of sessions in a Byzantine group (pbft.md §17 H4). They are part of the <see cref="SessionTable"/>.
/// </summary>
internal sealed class SessionClaims
{
    private readonly SortedDictionary<long, SessionClaim> _bySession = [];

    public SessionClaim? On(long session) => _bySession.GetValueOrDefault(session);

    /// <summary>Records a claim in place of any earlier one. The claiming member counts as the first to vouch.</summary>
    public void Add(long session, in Attachment attachment, int timeoutMillis) =>
        _bySession[session] = new SessionClaim(attachment, timeoutMillis, [attachment.Member]);

    /// <summary>Records that a member vouches for the session's claim, and returns how many members do.</summary>
    public int Vouch(long session, byte member)
    {
        var claim = _bySession[session];
        if (!claim.VouchedBy.Contains(member))
            _bySession[session] = claim = claim with { VouchedBy = [.. claim.VouchedBy, member] };
        return claim.VouchedBy.Length;
    }

    public void Remove(long session) => _bySession.Remove(session);

    public void Clear() => _bySession.Clear();

    public void AddTo(ref Fingerprint print)
    {
        foreach (var (session, claim) in _bySession)
        {
            print.Add(session);
            print.Add((ulong)claim.For.Member);
            print.Add(claim.For.Connection);
            print.Add(claim.VouchedBy);
        }
    }

    public void WriteTo(ByteWriter w)
    {
        w.Int32(_bySession.Count);
        foreach (var (session, claim) in _bySession)
        {
            w.Int64(session);
            w.Byte(claim.For.Member);
            w.UInt64(claim.For.Run);
            w.Int64(claim.For.Connection);
            w.Int32(claim.TimeoutMillis);
            w.Sized(claim.VouchedBy);
        }
    }

    public void ReadFrom(ref ByteReader r)
    {
        for (int left = r.Count(33); left > 0; left--)
            _bySession[r.Int64()] = new SessionClaim(new Attachment(r.Byte(), r.UInt64(), r.Int64()), r.Int32(), r.Sized().ToArray());
    }
}
