using Quorate.Simulation.Groups;
using Quorate.Simulation.Network;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>
/// Runs transactions that all use the same rows, in one to three partitions, under faults (transactions.md §6). One client is so slow that
/// it can commit only by reserving. In addition to the checks of <see cref="Ledger"/>:
/// <code>
/// Progress            After the faults, every client commits while all the others continue.
/// ReservationsExpire  A reservation that is never released stops blocking, although its session stays open.
/// </code>
/// </summary>
internal sealed class ContentionSimulation
{
    private const int Faults = 3;
    private const long SlowMicros = 150_000,
        ExpiryMicros = Primitives.Transactions.Reservations.TtlMillis * 1_000;
    private readonly GroupCluster _cluster;
    private readonly Ledger _ledger;
    private readonly List<Contender> _contenders = [];
    private Prng _prng;

    public ContentionSimulation(string protocol, ulong seed, Action<string>? line = null)
    {
        _prng = new Prng(seed);
        _cluster = new GroupCluster(3, seed, line);
        _cluster.Fabric.Usual = new Delay(1_000, 2_000); // fewer transactions per simulated second
        _cluster.Form(2, protocol);
        foreach (var client in _cluster.Clients)
            client.Close();
        var (first, second) = (_cluster.Clients[0].Partition, _cluster.Clients[1].Partition);
        int[][] layouts =
        [
            [first],
            [first, second],
            [first, 0],
            [0, first, second],
        ];
        _ledger = new Ledger(layouts[seed % 4], accounts: (int)_prng.Between(3, 6));
        for (int i = (int)_prng.Between(3, 7); i > 0; i--)
            _contenders.Add(new Contender(_cluster.NewCaller("contender" + i), _ledger, i == 1 ? SlowMicros : 0, _prng.Next()));
    }

    public int Waits => _contenders.Sum(static contender => contender.Waits);

    /// <summary>Gets whether clients queue for a hot row voluntarily. Those of 0.3.0 queue only after the members refuse them.</summary>
    public bool ReservesFirst { get; init; } = true;

    public void Run()
    {
        foreach (var contender in _contenders)
        {
            contender.Forgets = 0.03;
            contender.ReservesFirst = ReservesFirst;
            contender.Caller.Run(contender.Transact());
        }
        for (int i = 0; i < Faults; i++)
        {
            _cluster.Run(_prng.Between(300_000, 1_000_000));
            var repair = InjectFault();
            _cluster.Run(_prng.Between(100_000, 2_500_000));
            repair();
        }
        foreach (var contender in _contenders)
            contender.Forgets = 0;
        var before = _contenders.ConvertAll(static contender => contender.Commits);
        _cluster.Until(() => !_contenders.Where((contender, i) => contender.Commits < before[i] + 3).Any(), "every client commits");
        foreach (var contender in _contenders)
            contender.IsStopping = true;
        _cluster.Until(() => _contenders.TrueForAll(static contender => contender.Caller.IsDone), "all clients have stopped");
        CheckExpiry(_contenders[0], _contenders[1]);
        _ledger.Check();
    }

    /// <summary>Injects a random fault and returns the action that ends it.</summary>
    private Action InjectFault()
    {
        var (fabric, now) = (_cluster.Fabric, _cluster.Schedule.NowMicros);
        var member = _cluster.Members[(int)_prng.Below(_cluster.Members.Count)];
        var others = _cluster.Members.Where(m => m != member).ToList();
        switch (_prng.Below(6))
        {
            case 0:
                member.Kill();
                return member.Start;
            case 1:
                foreach (var each in _cluster.Members)
                    each.LosePower();
                return () => others.Append(member).ToList().ForEach(static each => each.Start());
            case 2:
                member.PausedUntil = now + _prng.Below(2_000_000);
                break;
            case 3:
                foreach (var other in others)
                    fabric.Block(other.Network.Number, member.Network.Number);
                break;
            case 4:
                member.Clock.WallOffsetMillis += _prng.Between(-3_600_000, 3_600_000); // tickets come from a leader's clock
                break;
            default:
                _contenders[(int)_prng.Below(_contenders.Count)].Caller.PausedUntil = now + _prng.Below(6_000_000);
                break;
        }
        return fabric.Heal;
    }

    private long SumOfTerms() =>
        _cluster.Members.Sum(static m => (long)m.Member.Status.Term + m.Member.Groups!.All.Sum(static p => (long)p.Status.Term));

    private void CheckExpiry(Contender forgetful, Contender next)
    {
        forgetful.Caller.Run(forgetful.Reserve());
        _cluster.Until(() => forgetful.Caller.IsDone, "the rows are reserved");
        for (long terms = -1; terms != SumOfTerms(); ) // a new leader counts the time to live from its start
        {
            terms = SumOfTerms();
            _cluster.Run(ExpiryMicros + ExpiryMicros / 4);
        }
        int before = next.Commits;
        next.Caller.Run(next.Attempt());
        _cluster.Until(() => next.Caller.IsDone, "a transaction without a ticket is answered");
        if (next.Commits == before)
            throw new BreachException("ReservationsExpire", "a transaction failed after the only reservation should have expired");
    }
}
