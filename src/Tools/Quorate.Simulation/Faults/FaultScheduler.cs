using Quorate.Simulation.Shrink;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Faults;

/// <summary>
/// Decides when faults occur, either randomly or from a script, and records them. The schedule and each fault have separate random streams,
/// so other random choices do not affect them, and removing one fault (Shrink/) leaves the rest of the run nearly unchanged.
/// </summary>
internal abstract class FaultScheduler(FaultPlan plan, Schedule schedule, Trace trace, ulong seed)
{
#pragma warning disable CA1051 // Prng is a struct, so a property would return copies
    public Prng Random = new(seed);
#pragma warning restore CA1051
    private readonly SortedSet<string> _known = new(StringComparer.Ordinal) { "pause-of-a-minority" }; // scheduled only at healing
    private Prng _times = new(seed ^ 0x71_4E5);

    /// <summary>The explicit faults to inject, or null to select them randomly.</summary>
    public WorldScript? Script { get; init; }

    public WorldRecord? Record { get; init; }

    /// <summary>Whether the quorum has been restored permanently.</summary>
    public bool Healed { get; protected set; }

    /// <summary>Whether the cluster is still bootstrapping.</summary>
    public bool Forming { get; set; }

    /// <summary>Whether fault injection is suspended.</summary>
    public bool Held { get; set; }

    public FaultPlan Plan { get; } = plan;

    public Schedule Schedule { get; } = schedule;

    protected Trace Trace { get; } = trace;

    protected ulong Seed { get; } = seed;

    /// <summary>Whether the faults that continue after healing have also ended.</summary>
    protected bool IsCalm { get; set; }

    /// <summary>The target of the fault that is being injected, or null between faults.</summary>
    protected FaultTarget? Target { get; private set; }

    /// <summary>Counts a fault that had an effect.</summary>
    public abstract void Count(FaultKind kind);

    /// <summary>Throws if the script names a fault that has not been scheduled.</summary>
    protected void ValidateScript()
    {
        foreach (var fault in Script?.Faults ?? [])
            if (!_known.Contains(fault.Name))
                throw new Scenarios.ScenarioException($"this simulation has no fault named '{fault.Name}'");
    }

    /// <summary>Schedules a recurring fault.</summary>
    /// <param name="mean">The mean interval in microseconds, or 0 for never.</param>
    /// <param name="strike">Injects the fault. It returns false if it had no effect, or if the fault is counted elsewhere.</param>
    /// <param name="name">The name in scripts (Shrink/), if several faults have the same kind.</param>
    public void Every(long mean, FaultKind kind, Func<bool> strike, string? name = null)
    {
        name ??= FaultTally.NameOf(kind);
        _known.Add(Word(name));
        if (Script is not null)
            Follow(Script.Of(Word(name)), 0, kind, name, strike, () => Healed);
        else if (mean > 0)
            Schedule.After(mean / 4 + _times.Below(mean * 3 / 2), () =>
            {
                if (Healed)
                    return;
                if (!Held)
                    Inject(kind, name, strike);
                Every(mean, kind, strike, name);
            });
    }

    /// <summary>Like <see cref="Every"/>, but runs from healing until quiescence is required.</summary>
    protected void WhileLingering(long mean, FaultKind kind, Func<bool> strike, string? name = null)
    {
        name ??= FaultTally.NameOf(kind);
        long pause = Math.Max(mean, Plan.Pace * 250_000);
        if (Script is not null)
            Follow(Script.Of(Word(name), Schedule.NowMicros), 0, kind, name, strike, () => IsCalm);
        else if (mean > 0)
            Schedule.After(pause / 4 + _times.Below(pause * 3 / 2), () =>
            {
                if (IsCalm)
                    return;
                Inject(kind, name, strike);
                WhileLingering(mean, kind, strike, name);
            });
    }

    protected void AtOnce(long at, FaultKind kind, Func<bool> strike)
    {
        string name = FaultTally.NameOf(kind);
        _known.Add(Word(name));
        if (Script is not null)
            Follow(Script.Of(Word(name)), 0, kind, name, strike, () => Healed);
        else if (at > 0)
            Schedule.After(at, () =>
            {
                if (!Healed && !Forming)
                    Inject(kind, name, strike);
            });
    }

    /// <summary>Schedules an action with its own random stream, so that intervening faults do not affect it.</summary>
    public void Later(long micros, Action then)
    {
        ulong own = Random.Next();
        Schedule.After(micros, () => With(own, then));
    }

    /// <summary>Runs an action with its own random stream.</summary>
    public void With(ulong own, Action act)
    {
        var outer = Random;
        Random = new Prng(own);
        try
        {
            act();
        }
        finally
        {
            Random = outer;
        }
    }

    /// <summary>Returns the target of the current fault: the scripted one if any, and otherwise the random one.</summary>
    protected int Aimed(char kind, int drawn, Func<int, bool> exists) => Target is null ? drawn : Target.At(kind, drawn, exists);

    protected void Log(string what)
    {
        Trace.Timeline?.Happens("faults", Picture.TimelineMarkKind.Fault, Schedule.NowMicros, what);
        if (Trace.Verbose)
            Trace.Line(Schedule.NowMicros, "", $"*** {what}");
    }

    // Like random faults, each scripted fault is scheduled when the previous one occurs, so events in the same microsecond keep their
    // order.
    private void Follow(List<ScriptedFault> faults, int at, FaultKind kind, string name, Func<bool> strike, Func<bool> over)
    {
        if (at == faults.Count)
            return;
        Schedule.At(faults[at].Micros, () =>
        {
            if (over())
                return;
            Inject(kind, name, strike, faults[at]);
            Follow(faults, at + 1, kind, name, strike, over);
        });
    }

    private void Inject(FaultKind kind, string name, Func<bool> strike, ScriptedFault? scripted = null)
    {
        ulong own = scripted?.Random ?? _times.Next();
        Trace.Add(Schedule.NowMicros, 2, (long)kind, 0);
        if (Trace.Verbose)
            Trace.Line(Schedule.NowMicros, "", $"*** {name}");
        var target = Target = new FaultTarget(scripted?.On ?? []);
        try
        {
            With(own, () =>
            {
                if (strike())
                    Count(kind);
            });
        }
        finally
        {
            Target = null;
            Trace.Timeline?.Happens("faults", Picture.TimelineMarkKind.Fault, Schedule.NowMicros, $"{name} {string.Join(' ', target.Hit)}");
            Record?.Faults.Add(new ScriptedFault(Schedule.NowMicros, Word(name), target.Hit, own));
        }
    }

    private static string Word(string name) => name.Replace(' ', '-');
}
