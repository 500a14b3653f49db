using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>What a primary knows of one life of one peer. Invariant: 0 &lt;= Match &lt; Next &lt;= Log.Last + 1.</summary>
internal sealed class PeerProgress(Seat seat) : ProbingWindow(seat.Id)
{
    public Seat Seat { get; } = seat;

    /// <summary>Nothing is committed without it: in sync by the newest row, or asked to be (§3.3).</summary>
    public bool Gates;

    /// <summary>It could take over: in sync, asked to be, or eligible. All of these confirm a round, and grant the lease (§5.3).</summary>
    public bool Electable;

    /// <summary>Judged time at which the log ended where the peer is durable by now; and the next end that it is measured by.</summary>
    public long CaughtUpAt;
    public long MarkIndex;
    public long MarkAt;

    /// <summary>Own real time when the newest round began that it echoed.</summary>
    public long LeaseFrom;
}
