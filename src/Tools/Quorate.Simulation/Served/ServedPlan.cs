using Quorate.Protocols.Zab;
using Quorate.Runtime.Bootstrap;
using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Served;

/// <summary>The parameters that a seed selects for a simulation of complete members.</summary>
internal sealed class ServedPlan : FaultPlan
{
    public const int Registers = 3;
    public const int Locks = 2;

    /// <summary>The names of the locks of typed clients.</summary>
    public static IReadOnlyList<string> LockNames { get; } = [.. Enumerable.Range(0, Locks).Select(static i => "l" + i)];

    public ServedPlan(ref Prng prng)
        : base(ref prng, pace: 2)
    {
        Members =
            prng.Chance(0.8) ? 3
            : prng.Chance(0.5) ? 5
            : 1;
        Clients = 2 + (int)prng.Below(4);
        ThinkMicros = Pick(ref prng, 3_000, 15_000, 60_000);
        Pipelined = 1 + (int)prng.Below(4);
        SessionMillis = Pick(ref prng, 1_500, 2_500, 4_000);
        Chop = Pick(ref prng, 0.0, 0.1, 0.5);
        CutClient = Rate(ref prng, 0.4);
        CutPeer = Rate(ref prng, 0.4);
        Slow = Rate(ref prng, 0.3);
        Snapshot = Rate(ref prng, 0.4);
        ClientVanishes = Rate(ref prng, 0.2);
        SnapshotBytes = Pick(ref prng, 10_000, 60_000, 10_000_000);
        TrailingBytes = Pick(ref prng, 0, 4_000, 100_000);
        Isolate = Members >= 3 && prng.Chance(0.25) ? prng.Between(100_000, 900_000) : 0;
        LongestRest = Isolate > 0 ? 10_000_000 : 3_000_000;
        if (Isolate > 0)
            SessionMillis = 1_500;
        Retire = Rate(ref prng, 0.2);
        Rolling = Once(ref prng, 0.12);
        Membership = Rate(ref prng, 0.2);
        Lag = Rate(ref prng, 0.25);
        if (Lag > 0)
            (SnapshotBytes, TrailingBytes) = (10_000, 0);
        Borrow = Rate(ref prng, 0.25);
        Crowd = prng.Chance(0.04) ? Pick(ref prng, 60, 60, 300, 2_000) : 0;
        RecentBytes = Pick(ref prng, 16 * 1024, 32L * 1024 * 1024);
        var aside = prng; // a separate stream, so that these draws do not affect the others
        aside = new Prng(aside.Next() ^ 0x5EB7ED);
        ExpiryRace = Rate(ref aside, 0.2) * 2;
        FaultsWhileForming = aside.Chance(0.25);
        OlderCopy = Members < 3 ? 0 : Rate(ref aside, 0.2);
    }

    /// <summary>
    /// Adapts the plan to PBFT, with four or seven members. A member that loses data counts as faulty until it is replaced (pbft.md §17
    /// H6), so disk loss and membership changes are disabled.
    /// </summary>
    public void TolerateByzantine()
    {
        Members = Members <= 3 ? 4 : 7;
        Damage = Wipe = OlderCopy = Membership = Transfer = 0;
    }

    /// <summary>
    /// Chooses ZAB's election and the quorum system. Without majority quorums, one disk may hold the only copy and one member may be
    /// indispensable, so disk loss and membership changes are then disabled.
    /// </summary>
    public void Choose(string protocol, ulong seed)
    {
        var prng = new Prng(seed ^ 0xC401CE);
        if (protocol == "zab")
            Election = Pick(ref prng, ElectionKind.Fast, ElectionKind.Fast, ElectionKind.Leader, ElectionKind.Auth);
        if (protocol is not ("zab" or "multi-paxos") || Members < 3 || !prng.Chance(0.25))
            return;
        string choice =
            Members == 3
                ? Pick(ref prng, "flexible:3/1", "flexible:1/3", "weights:1=2,2=1,3=1", "weights:1=1,2=1,3=0", "zones:1=a,2=a,3=b")
                : Pick(
                    ref prng,
                    "flexible:4/2",
                    "flexible:2/4",
                    "weights:1=3,2=1,3=1,4=1,5=1",
                    "zones:1=a,2=a,3=b,4=b,5=c",
                    "zones:1=a*2,2=a,3=b,4=b,5=c"
                );
        Quorums = QuorumChoice.Parse(choice, [.. Enumerable.Range(1, Members).Select(id => (byte)id)], out string reason)
            ?? throw new InvalidOperationException($"{choice}: {reason}");
        Damage = Wipe = OlderCopy = Membership = 0;
    }

    /// <summary>
    /// Adapts the plan to typed clients. It adds clients, so that they contend in wait queues, and makes them silent for about one session
    /// timeout more often, because their guarantees depend on their own clocks.
    /// </summary>
    public void BeTyped(ulong seed)
    {
        var prng = new Prng(seed ^ 0x7_19ED);
        Clients += 2;
        Crowd = 0;
        ClientAlone = Rate(ref prng, 0.5) * 2;
        ClientWall = Rate(ref prng, 0.5);
        if (ExpiryRace == 0)
            ExpiryRace = Rate(ref prng, 0.5) * 2;
        SessionMillis = Pick(ref prng, 1_500, 2_500, 4_000);
        LongestRest = SessionMillis * 1_500;
    }

    /// <summary>A running client reaches no member for about one session timeout.</summary>
    public long ClientAlone { get; private set; }

    /// <summary>The wall clock of a client jumps by an hour, and back.</summary>
    public long ClientWall { get; private set; }

    /// <summary>The election algorithm for ZAB.</summary>
    public ElectionKind Election { get; private set; }

    public QuorumChoice Quorums { get; private set; } = QuorumChoice.Majority;

    /// <summary>A client pauses for about one session timeout.</summary>
    public long ExpiryRace { get; private set; }

    /// <summary>An older copy of a member's directory is restored.</summary>
    public long OlderCopy { get; private set; }

    /// <summary>Whether faults occur during bootstrapping. They last only briefly, because bootstrapping needs all members.</summary>
    public bool FaultsWhileForming { get; }

    public int Members { get; private set; }
    public int Clients { get; private set; }
    public long ThinkMicros { get; }

    /// <summary>The maximum number of requests that a client sends in one turn.</summary>
    public int Pipelined { get; }
    public int SessionMillis { get; private set; }
    public double Chop { get; }
    public long CutClient { get; }
    public long CutPeer { get; }
    public long Slow { get; }
    public long Snapshot { get; }

    /// <summary>A client exits without closing its session, and a new client replaces it.</summary>
    public long ClientVanishes { get; }
    public long SnapshotBytes { get; }
    public long TrailingBytes { get; }

    /// <summary>
    /// The time at which one member and its clients are isolated until healing, or 0 for never. That is long enough for the other members
    /// to expire those sessions (sessions.md §6.2).
    /// </summary>
    public long Isolate { get; }

    /// <summary>A member is stopped gracefully (SIGTERM) and restarted.</summary>
    public long Retire { get; }

    /// <summary>The time at which a rolling restart begins, or 0 for never.</summary>
    public long Rolling { get; }

    /// <summary>Members are removed, added again and promoted.</summary>
    public long Membership { get; private set; }

    /// <summary>
    /// A member receives nothing while the others take snapshots and truncate their logs, but not for long enough to disconnect its
    /// clients. It then installs a snapshot with clients connected.
    /// </summary>
    public long Lag { get; }

    /// <summary>A client attaches to another client's session with its password.</summary>
    public long Borrow { get; }

    /// <summary>The number of additional clients that only watch.</summary>
    public int Crowd { get; private set; }

    /// <summary>The bytes of journal that stay in memory. A small value forces reads from the disk.</summary>
    public long RecentBytes { get; }

    /// <summary>The maximum time in microseconds for which a lock owner only sends pings.</summary>
    public long LongestRest { get; private set; }
}
