using Quorate.Simulation.Atomic;
using Quorate.Simulation.Broadcast;
using Quorate.Simulation.Cas;
using Quorate.Simulation.Convergent;
using Quorate.Simulation.Core;
using Quorate.Simulation.Pbft;
using Quorate.Simulation.Served;
using Quorate.Simulation.Swim;

namespace Quorate.Simulation;

/// <summary>Runs one simulation as a pure function of its seed and options. Separate runs can execute in parallel.</summary>
internal static class SimRun
{
    public static SimOutcome Run(ulong seed, SimOptions options)
    {
#if MUTANTS
        Mutants.Planted = options.Mutant;
        _ = Rules.Take();
#endif
        var outcome = options.World switch
        {
            WorldKind.Cas => RunCas(seed, options),
            WorldKind.Served or WorldKind.Typed or WorldKind.Queues or WorldKind.Groups or WorldKind.Rumours => RunServed(seed, options),
            WorldKind.Pbft => RunPbft(seed, options),
            WorldKind.Swim => RunSwim(seed, options),
            WorldKind.Commit => RunCommit(seed, options),
            WorldKind.Convergent => RunConvergent(seed, options),
            WorldKind.Tree => RunTree(seed, options),
            WorldKind.Busy when options.Protocol == "pbft" => RunPbft(seed, options),
            _ => RunCore(seed, options),
        };
#if MUTANTS
        outcome = outcome with { Rules = Rules.Take() };
#endif
        return outcome;
    }

    private static SimOutcome RunCore(ulong seed, SimOptions options)
    {
        var world = new CoreWorld(seed, options);
        var (broken, detail) = Watch(world.Run);
        if (broken is not null) options.Timeline?.Happens("faults", Picture.TimelineMarkKind.Breach, world.Schedule.NowMicros, detail);
        return new SimOutcome(seed, world.Trace.Hash, broken, detail, world.Schedule.NowMicros, world.Schedule.Steps, world.Operations, 0, world.Faults.Total, world.Faults) { Seen = world.Seen };
    }

    private static SimOutcome RunCas(ulong seed, SimOptions options)
    {
        var world = new CasWorld(seed, options);
        var (broken, detail) = Watch(world.Run);
        if (broken is not null) options.Timeline?.Happens("faults", Picture.TimelineMarkKind.Breach, world.Schedule.NowMicros, detail);
        return new SimOutcome(seed, world.Trace.Hash, broken, detail, world.Schedule.NowMicros, world.Schedule.Steps, world.Operations, world.Undecided, world.Faults.Total, world.Faults);
    }

    private static SimOutcome RunPbft(ulong seed, SimOptions options)
    {
        var world = new PbftWorld(seed, options);
        var (broken, detail) = Watch(world.Run);
        if (broken is not null) options.Timeline?.Happens("faults", Picture.TimelineMarkKind.Breach, world.Schedule.NowMicros, detail);
        return new SimOutcome(seed, world.Trace.Hash, broken, detail, world.Schedule.NowMicros, world.Schedule.Steps, world.Answers + world.FastReads, 0, world.Faults.Total, world.Faults);
    }

    private static SimOutcome RunSwim(ulong seed, SimOptions options)
    {
        var world = new SwimWorld(seed, options);
        var (broken, detail) = Watch(world.Run);
        if (broken is not null) options.Timeline?.Happens("faults", Picture.TimelineMarkKind.Breach, world.Schedule.NowMicros, detail);
        return new SimOutcome(seed, world.Trace.Hash, broken, detail, world.Schedule.NowMicros, world.Schedule.Steps, world.Events, 0,
            world.Faults.Total, world.Faults);
    }

    private static SimOutcome RunCommit(ulong seed, SimOptions options)
    {
        var world = new CommitWorld(seed, options);
        var (broken, detail) = Watch(world.Run);
        return new SimOutcome(seed, world.Trace.Hash, broken, detail, world.Schedule.NowMicros, world.Schedule.Steps, world.Operations, 0,
            world.Faults.Total, world.Faults);
    }

    private static SimOutcome RunConvergent(ulong seed, SimOptions options)
    {
        var world = new ConvergentWorld(seed, options);
        var (broken, detail) = Watch(world.Run);
        return new SimOutcome(seed, world.Trace.Hash, broken, detail, world.Schedule.NowMicros, world.Schedule.Steps,
            world.Oracle.Operations, 0,
            world.Faults.Total, world.Faults);
    }

    private static SimOutcome RunTree(ulong seed, SimOptions options)
    {
        var world = new TreeWorld(seed, options);
        var (broken, detail) = Watch(world.Run);
        if (broken is not null) options.Timeline?.Happens("faults", Picture.TimelineMarkKind.Breach, world.Schedule.NowMicros, detail);
        return new SimOutcome(seed, world.Trace.Hash, broken, detail, world.Schedule.NowMicros, world.Schedule.Steps,
            world.Oracle.Deliveries, 0, world.Faults.Total, world.Faults);
    }

    private static SimOutcome RunServed(ulong seed, SimOptions options)
    {
        var world = new ServedWorld(seed, options);
        var (broken, detail) = Watch(world.Run);
        if (broken is not null) options.Timeline?.Happens("faults", Picture.TimelineMarkKind.Breach, world.Schedule.NowMicros, detail);
        return new SimOutcome(seed, world.Trace.Hash, broken, detail, world.Schedule.NowMicros, world.Schedule.Steps, world.Operations, world.Data.Stats.Undecided, world.Faults.Total, world.Faults)
        {
            Reached = world.Limits?.Reached ?? default,
            Locks = world.IsTyped ? world.Stats : null,
            Work = options.World == WorldKind.Queues ? world.Work.Stats : null,
            Data = options.World is WorldKind.Typed or WorldKind.Groups or WorldKind.Rumours ? world.Data.Stats : null,
        };
    }

    /// <summary>Runs a simulation and converts a violation into the name of the invariant.</summary>
    private static (string? Broken, string Detail) Watch(Action world)
    {
        try
        {
            world();
            return (null, "");
        }
        catch (BreachException e)
        {
            return (e.Promise, e.Message);
        }
        catch (InvariantException e)
        {
            return (e.Name, e.Message);
        }
#pragma warning disable CA1031 // Whatever the code under test throws ends this world and is its outcome: a member would have stopped.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return ("NothingThrows", e.ToString());
        }
    }
}
