namespace Quorate.Primitives.Convergent;

/// <summary>A member whose link is up. A legacy peer knows only the messages of release 0.1.</summary>
internal readonly record struct GossipPeer(byte Id, bool IsLegacy);

/// <summary>What a replica knows about one peer since their link came up.</summary>
internal sealed class PeerState
{
    private const long Nothing = -1;

    private readonly ConvergentCore _core;
    private long _replica;
    private long _confirmed = Nothing;
    private long _confirmedAt;

    public PeerState(ConvergentCore core, byte id, ulong seed)
    {
        _core = core;
        Id = id;
        Pull = new PullRound(core, this, seed);
        Legacy = new LegacyComparison(core, this);
    }

    public byte Id { get; }

    public bool IsLegacy { get; set; }

    public PullRound Pull { get; }

    public LegacyComparison Legacy { get; }

    public PeerSync Sync => IsLegacy ? Legacy : Pull;

    public bool IsStopping { get; set; }

    /// <summary>Gets a value indicating whether the peer answered that it does not have the group.</summary>
    public bool IsAbsent { get; private set; }

    /// <summary>Records which replica runs at the peer. What an earlier one confirmed was lost with its memory.</summary>
    public void Observe(long replica)
    {
        IsAbsent = false;
        if (replica == _replica)
            return;
        if (_replica != 0)
            _core.OnPeerLost();
        _replica = replica;
        _confirmed = Nothing;
        IsStopping = false;
    }

    public void ObserveAbsence()
    {
        if (!IsAbsent)
            _core.OnPeerLost();
        IsAbsent = true;
        _confirmed = Nothing;
    }

    /// <summary>Records that the peer has everything that this replica held at that version.</summary>
    public void Confirm(long version)
    {
        _confirmed = Math.Max(_confirmed, version);
        _confirmedAt = _core.NowMicros;
    }

    public bool Has(long version) => _confirmed >= version;

    public bool HasConfirmedSince(long micros) => _confirmed != Nothing && _confirmedAt >= micros;
}
