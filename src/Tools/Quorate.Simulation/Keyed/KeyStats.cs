namespace Quorate.Simulation.Keyed;

/// <summary>Counts what the clients of groups partitioned by key have checked, so that a test can require that each check ran.</summary>
internal sealed record KeyStats
{
    public long Writes { get; set; }

    /// <summary>Gets or sets the number of committed transactions that spanned partitions.</summary>
    public long Transactions { get; set; }

    public long Listings { get; set; }

    /// <summary>Gets or sets the number of rows that a listing read separately because they exceeded their partition's share.</summary>
    public long LargeRows { get; set; }

    public long FollowStates { get; set; }

    /// <summary>Gets or sets how often a follow received changes from another member than before.</summary>
    public long FollowMoves { get; set; }

    public long MisroutesRefused { get; set; }
    public long OlderClientsRefused { get; set; }
    public long StaleTokensRefused { get; set; }

    /// <summary>Gets or sets the number of partitions that refused an earlier holder after they had restarted empty.</summary>
    public long RefusedAfterLoss { get; set; }

    /// <summary>Gets or sets the number of operations that completed while all other members were paused.</summary>
    public long ServedAlone { get; set; }

    /// <summary>Gets or sets the number of keys for which the linearizability search exceeded its budget.</summary>
    public int Undecided { get; set; }
}
