using Quorate.Primitives;
using Quorate.Simulation.Network;
using Quorate.Wire;

namespace Quorate.Simulation.Fencing;

/// <summary>
/// Uses fences across partitions under faults, with a drawn limit of two to eight marks in each partition (primitives.md §4). A partition
/// of the group has replicas at three of the four members, so some confirmations travel between members. Totem and PBFT have no groups.
/// </summary>
internal sealed class FenceSimulation
{
    private const long StepMicros = 10_000,
        FaultMicros = 1_500_000;
    private const int Faults = 5,
        Users = 3;

    /// <summary>A quarter of the memory of a mark, because recent marks may take four times their limit.</summary>
    private const int QuarterMarkBytes = 64;

    private readonly FenceCluster _cluster;
    private readonly List<FenceUser> _users = [];
    private Prng _prng;

    /// <summary>Creates a cluster whose group uses <paramref name="protocol"/>. For "totem" and "pbft", the root uses it instead.</summary>
    /// <param name="limitsBytes">Whether upkeep requests evict the marks by their memory, and not commands by their number.</param>
    public FenceSimulation(string protocol, ulong seed, Action<string>? line = null, bool limitsBytes = false)
    {
        _prng = new Prng(seed);
        bool hasGroup = protocol is not ("totem" or "pbft");
        List<SimLock> locks = [new(PrimitiveKind.Lock, "", "night"), new(PrimitiveKind.Election, "", "night")];
        string group = hasGroup ? FenceCluster.GroupName : "";
        locks.AddRange([new(PrimitiveKind.ReaderWriterLock, group, "night"), new(PrimitiveKind.Lock, group, "day")]);
        if (hasGroup)
            locks.AddRange([new(PrimitiveKind.Lock, group, "night"), new(PrimitiveKind.Election, group, "billing")]);
        int marks = (int)_prng.Between(2, hasGroup ? 9 : 4);
        RowStoreLimits limits = limitsBytes
            ? new() { FenceMarkBytes = marks * QuarterMarkBytes, MinFenceMarks = 1 }
            : new() { FenceMarks = marks };
        _cluster = new FenceCluster(4, limits, hasGroup ? "raft" : protocol, seed, line)
        {
            SharesConnections = Served.ClientSessions.AreSharedIn(seed),
        };
        if (hasGroup)
            _cluster.CreateGroup(protocol, partitions: 3, replicas: 3);
        List<FenceClient.Grant> issued = [];
        for (int i = 0; i < Users; i++)
            _users.Add(new FenceUser(_cluster, Checker, locks, issued, _prng.Next()));
    }

    public FenceChecker Checker { get; } = new();

    /// <summary>Injects one fault after another, and then requires that every user makes progress.</summary>
    /// <exception cref="BreachException">A promise was broken.</exception>
    public void Run()
    {
        RunFor(FaultMicros);
        for (int i = 0; i < Faults; i++)
        {
            var repair = InjectFault();
            RunFor(FaultMicros);
            repair();
            RunFor(FaultMicros / 2);
        }

        // With so few marks, a steady stream of other tokens can evict a holder's mark each time before its request is sent again.
        foreach (var user in _users)
            user.SendsOtherTokens = false;
        var before = _users.ConvertAll(static user => user.Passed);
        _cluster.RunUntil(
            () =>
            {
                RunFor(StepMicros);
                return !_users.Where((user, i) => user.Passed < before[i] + 5).Any();
            },
            "every holder's requests pass"
        );
    }

    /// <returns>The action that ends the fault.</returns>
    private Action InjectFault()
    {
        var (fabric, now) = (_cluster.Fabric, _cluster.Schedule.NowMicros);
        var member = _cluster.Members[(int)_prng.Below(_cluster.Members.Count)];
        var others = _cluster.Members.Where(m => m != member).Select(static m => m.Network.Number);
        switch (_prng.Below(5))
        {
            case 0:
                member.Kill();
                return member.Start;
            case 1:
                member.PausedUntil = now + FaultMicros;
                break;
            case 2:
                foreach (int other in others)
                    fabric.Block(other, member.Network.Number);
                break;
            case 3:
                foreach (int other in others)
                    fabric.Slow(other, member.Network.Number, new Delay(30_000, 30_000));
                break;
            default:
                _users[(int)_prng.Below(Users)].Client.PausedUntil = now + 4 * FaultMicros; // longer than the session timeout
                break;
        }
        return fabric.Heal;
    }

    private void RunFor(long micros)
    {
        for (long passed = 0; passed < micros; passed += StepMicros)
        {
            foreach (var user in _users)
                user.Act();
            _cluster.Run(StepMicros);
        }
    }
}
