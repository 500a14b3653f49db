namespace Quorate.Protocols.Totem;

/// <summary>
/// The messages received on one ring and this member's token state. Each ring gets a new instance, so no state carries over by accident.
/// </summary>
internal sealed class RingOrder
{
    private List<Regular?> _received = []; // from Discarded + 1 on

    public RingOrder(RingId id, RingMemberInfo[] ringMembers)
    {
        Id = id;
        MemberInfos = ringMembers;
        Marks = new long[ringMembers.Length];
        foreach (var ringMember in ringMembers) Members |= ringMember.Id;
    }

    public RingId Id { get; }
    public RingMemberInfo[] MemberInfos { get; set; }
    public MemberSet Members { get; }

    // ---- Messages. Discarded <= Stable, Delivered; Delivered <= Aru <= High

    /// <summary>my_aru: everything up to here came.</summary>
    public long Aru;

    /// <summary>high_seq_received.</summary>
    public long High;

    /// <summary>The highest safe message that came.</summary>
    public long HighSafe;

    /// <summary>high_delivered: handed to the layer above.</summary>
    public long Delivered;

    /// <summary>Every member has everything up to here: two visits of the token said so (T12).</summary>
    public long Stable;
    public long Discarded;

    /// <summary>Whose messages are delivered behind a hole (<see cref="RingMemberInfo.Obliged"/>).</summary>
    public MemberSet Obliged;

    // ---- Token

    /// <summary>my_token_seq.</summary>
    public long TokenNumber;
    public long Visits;
    public bool Holding;
    public TokenFields Token;
    public List<long> Requests = [];
    public long[] Marks;

    /// <summary>The most that somebody on the ring said was decided on it.</summary>
    public long Decided;

    /// <summary>At the last visit: aru as it was sent on, seq, messages that this member ordered (my_trc) and left waiting (my_pbl).</summary>
    public long AruSent;
    public long SeqSeen;
    public int OrderedLast;
    public int WaitingLast;
    public int Ordered;
    public int OrderedBytes;

    /// <summary>The copy that is sent again, and when it left, in own real time.</summary>
    public Token? Passed;
    public long PassedAt;

    /// <summary>Somebody asked that the token go on; whom this member asked; and that it wants it to go round without a rest.</summary>
    public bool Wanted;
    public ReplicaId Asked;
    public bool HurryNext;

    /// <summary>The visit in which the ring was installed here.</summary>
    public long InstalledAt;

    /// <summary>T8: since when aru has stood still while somebody held it down.</summary>
    public long StuckSince = Instant.Never;

    /// <summary>While the ring forms: messages of the old one that this member has to tell again.</summary>
    public List<Regular> Exchange = [];

    public bool Alone => MemberInfos.Length == 1;

    /// <summary>The message with this place, if it is kept here.</summary>
    public Regular? this[long seq] => seq > Discarded && seq - Discarded <= _received.Count ? _received[(int)(seq - Discarded) - 1] : null;

    public int IndexOf(ReplicaId id)
    {
        for (int i = 0; i < MemberInfos.Length; i++)
            if (MemberInfos[i].Id == id) return i;
        return -1;
    }

    /// <summary>The next higher member, round.</summary>
    public ReplicaId Successor(ReplicaId id) => MemberInfos[(IndexOf(id) + 1) % MemberInfos.Length].Id;

    /// <summary>False when it is here already, or too far ahead to be kept: it is asked for when its time comes.</summary>
    public bool Store(Regular message, int max)
    {
        long at = message.Seq - Discarded - 1;
        if (at < 0 || at >= max || (at < _received.Count && _received[(int)at] is not null)) return false;
        while (_received.Count <= at) _received.Add(null);
        _received[(int)at] = message;
        High = Math.Max(High, message.Seq);
        if (message.Safe) HighSafe = Math.Max(HighSafe, message.Seq);
        while (Aru - Discarded < _received.Count && _received[(int)(Aru - Discarded)] is not null) Aru++;
        return true;
    }

    /// <summary>T13: what every member has and this one delivered is kept no longer.</summary>
    public void Discard()
    {
        long upTo = Math.Min(Stable, Delivered);
        Mutants.Swap(Mutant.DiscardOnOneVisit, ref upTo, Math.Min(Token.Aru, Delivered));
        if (upTo <= Discarded) return;
        _received.RemoveRange(0, (int)Math.Min(upTo - Discarded, _received.Count));
        Discarded = upTo;
    }

    public RingOrder Copy()
    {
        var copy = (RingOrder)MemberwiseClone();
        copy._received = [.. _received];
        copy.Requests = [.. Requests];
        copy.Marks = [.. Marks];
        copy.Exchange = [.. Exchange];
        return copy;
    }
}
