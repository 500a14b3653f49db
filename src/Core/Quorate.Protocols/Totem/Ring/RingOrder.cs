namespace Quorate.Protocols.Totem;

/// <summary>The received messages and token state of one ring. Each ring gets a new instance, so that no state carries over.</summary>
internal sealed class RingOrder
{
    private List<Regular?> _received = []; // from Discarded + 1 on

    public RingOrder(RingId id, RingMemberInfo[] ringMembers)
    {
        Id = id;
        MemberInfos = ringMembers;
        Marks = new long[ringMembers.Length];
        foreach (var ringMember in ringMembers)
            Members |= ringMember.Id;
    }

    public RingId Id { get; }
    public RingMemberInfo[] MemberInfos { get; set; }
    public MemberSet Members { get; }

    // ---- Messages. Discarded <= Stable, Delivered; Delivered <= Aru <= High

    /// <summary>my_aru: all messages up to this sequence number have been received.</summary>
    public long Aru;

    /// <summary>high_seq_received.</summary>
    public long High;

    /// <summary>The highest sequence number of a received safe message.</summary>
    public long HighSafe;

    /// <summary>high_delivered: the last message delivered to the layer above.</summary>
    public long Delivered;

    /// <summary>Every member has all messages up to this sequence number, as confirmed by two token visits (T12).</summary>
    public long Stable;
    public long Discarded;

    /// <summary>The members whose messages are delivered even after a gap (<see cref="RingMemberInfo.Obliged"/>).</summary>
    public MemberSet Obliged;

    // ---- Token

    /// <summary>my_token_seq.</summary>
    public long TokenNumber;
    public long Visits;
    public bool Holding;
    public TokenFields Token;
    public List<long> Requests = [];
    public long[] Marks;

    /// <summary>The highest decided position that any member reported on this ring.</summary>
    public long Decided;

    /// <summary>Values from the last visit: the forwarded aru, seq, and the messages sent (my_trc) and left waiting (my_pbl).</summary>
    public long AruSent;
    public long SeqSeen;
    public int OrderedLast;
    public int WaitingLast;
    public int Ordered;
    public int OrderedBytes;

    /// <summary>The payload bytes of one visit that the links have proven to carry, and the shortest time that a rotation took.</summary>
    public int VisitBytes;
    public long ShortestRotation = long.MaxValue;

    /// <summary>The forwarded token, kept for retransmission, and the local monotonic time at which it was sent.</summary>
    public Token? Passed;
    public long PassedAt;

    /// <summary>
    /// Whether a peer requested the token. Asked is the member that this one requested it from, and HurryNext requests a full rotation
    /// without a rest.
    /// </summary>
    public bool Wanted;
    public ReplicaId Asked;
    public bool HurryNext;

    /// <summary>The visit in which the ring was installed here.</summary>
    public long InstalledAt;

    /// <summary>T8: the time since which a member has kept aru from advancing.</summary>
    public long StuckSince = Instant.Never;

    /// <summary>The messages of the old ring that this member must retransmit during recovery.</summary>
    public List<Regular> Exchange = [];

    public bool Alone => MemberInfos.Length == 1;

    /// <summary>Gets the message with a sequence number, or null if it is not stored here.</summary>
    public Regular? this[long seq] => seq > Discarded && seq - Discarded <= _received.Count ? _received[(int)(seq - Discarded) - 1] : null;

    public int IndexOf(ReplicaId id)
    {
        for (int i = 0; i < MemberInfos.Length; i++)
            if (MemberInfos[i].Id == id)
                return i;
        return -1;
    }

    /// <summary>Returns the next higher member, wrapping around.</summary>
    public ReplicaId Successor(ReplicaId id) => MemberInfos[(IndexOf(id) + 1) % MemberInfos.Length].Id;

    /// <summary>Stores a message. Returns false for a duplicate or for a message too far ahead, which is requested again later.</summary>
    public bool Store(Regular message, int max)
    {
        long at = message.Seq - Discarded - 1;
        if (at < 0 || at >= max || (at < _received.Count && _received[(int)at] is not null))
            return false;
        while (_received.Count <= at)
            _received.Add(null);
        _received[(int)at] = message;
        High = Math.Max(High, message.Seq);
        if (message.Safe)
            HighSafe = Math.Max(HighSafe, message.Seq);
        while (Aru - Discarded < _received.Count && _received[(int)(Aru - Discarded)] is not null)
            Aru++;
        return true;
    }

    /// <summary>T13: discards the messages that all members have and this member has delivered.</summary>
    public void Discard()
    {
        long upTo = Math.Min(Stable, Delivered);
        Mutants.Swap(Mutant.DiscardOnOneVisit, ref upTo, Math.Min(Token.Aru, Delivered));
        if (upTo <= Discarded)
            return;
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
