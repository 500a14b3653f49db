using Quorate.Simulation.Faults;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Atomic;

/// <summary>A network that loses, delays, duplicates and reorders messages according to the plan. Duplicates are always delayed.</summary>
internal sealed class CommitNetwork(Schedule schedule, CommitPlan plan, FaultTally tally, ulong seed)
{
    private readonly bool[] _cut = new bool[(plan.Members + 1) * (plan.Members + 1)];
    private Prng _prng = new(seed);

    /// <summary>Whether messages now arrive exactly once and promptly.</summary>
    public bool Healed { get; private set; }

    public long Sent { get; private set; }

    public void Send(int from, int to, byte[] bytes, Action<int, byte[]> arrive)
    {
        Sent++;
        if (!Healed && _prng.Chance(plan.Loss))
            tally.Struck(FaultKind.MessageLost, 0);
        else
            ScheduleArrival(from, to, bytes, arrive, !Healed && _prng.Chance(plan.Late));
        if (Healed || !_prng.Chance(plan.Double))
            return;
        tally.Struck(FaultKind.MessageDoubled, 0);
        ScheduleArrival(from, to, bytes, arrive, true);
    }

    private void ScheduleArrival(int from, int to, byte[] bytes, Action<int, byte[]> arrive, bool late)
    {
        long delay = 40 + _prng.Below(80);
        if (late)
        {
            delay += _prng.Below(plan.LateMicros);
            tally.Struck(FaultKind.MessageDelayed, 0);
        }
        schedule.After(delay, () =>
        {
            if (!_cut[from * (plan.Members + 1) + to])
                arrive(from, bytes);
        });
    }

    /// <summary>Partitions the members whose bit is set from the others.</summary>
    public void Cut(int side)
    {
        for (int a = 1; a <= plan.Members; a++)
        for (int b = 1; b <= plan.Members; b++)
            _cut[a * (plan.Members + 1) + b] = (side >> a & 1) != (side >> b & 1);
    }

    public void Heal()
    {
        Array.Clear(_cut);
        Healed = true;
    }
}
