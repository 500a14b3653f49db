using Quorate.Simulation.Atomic;
using Quorate.Simulation.Broadcast;
using Quorate.Simulation.Cas;
using Quorate.Simulation.Convergent;
using Quorate.Simulation.Core;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Pbft;
using Quorate.Simulation.Picture;
using Quorate.Simulation.Served;
using Quorate.Simulation.Swim;
using Quorate.Simulation.Time;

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
            WorldKind.Keys or WorldKind.Revocations => RunServed(seed, options),
            WorldKind.Scale => RunScale(seed, options),
            WorldKind.Joining => RunJoining(seed, options),
            WorldKind.Fleet => RunFleet(seed, options),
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
        return Watch(seed, world.Run, world.Schedule, world.Trace, world.Faults, options.Timeline) with
        {
            Operations = world.Operations,
            Seen = world.Seen,
        };
    }

    private static SimOutcome RunCas(ulong seed, SimOptions options)
    {
        var world = new CasWorld(seed, options);
        return Watch(seed, world.Run, world.Schedule, world.Trace, world.Faults, options.Timeline) with
        {
            Operations = world.Operations,
            Undecided = world.Undecided,
        };
    }

    private static SimOutcome RunPbft(ulong seed, SimOptions options)
    {
        var world = new PbftWorld(seed, options);
        return Watch(seed, world.Run, world.Schedule, world.Trace, world.Faults, options.Timeline) with
        {
            Operations = world.Answers + world.FastReads,
        };
    }

    private static SimOutcome RunSwim(ulong seed, SimOptions options)
    {
        var world = new SwimWorld(seed, options);
        return Watch(seed, world.Run, world.Schedule, world.Trace, world.Faults, options.Timeline) with { Operations = world.Events };
    }

    private static SimOutcome RunCommit(ulong seed, SimOptions options)
    {
        var world = new CommitWorld(seed, options);
        return Watch(seed, world.Run, world.Schedule, world.Trace, world.Faults, null) with { Operations = world.Operations };
    }

    private static SimOutcome RunConvergent(ulong seed, SimOptions options)
    {
        var world = new ConvergentWorld(seed, options);
        return Watch(seed, world.Run, world.Schedule, world.Trace, world.Faults, null) with { Operations = world.Oracle.Operations };
    }

    private static SimOutcome RunTree(ulong seed, SimOptions options)
    {
        var world = new TreeWorld(seed, options);
        return Watch(seed, world.Run, world.Schedule, world.Trace, world.Faults, options.Timeline) with
        {
            Operations = world.Oracle.Deliveries,
        };
    }

    private static SimOutcome RunScale(ulong seed, SimOptions options)
    {
        var world = new Scale.ScaleWorld(seed, options);
        return Watch(seed, world.Run, world.Cluster.Schedule, world.Cluster.Fabric.Trace, world.Faults.Tally, options.Timeline) with
        {
            Operations = world.Operations,
        };
    }

    private static SimOutcome RunJoining(ulong seed, SimOptions options)
    {
        var world = new Joining.JoiningWorld(seed, options);
        return Watch(seed, world.Run, world.Fleet.Schedule, world.Fleet.Fabric.Trace, world.Faults.Tally, options.Timeline) with
        {
            Operations = world.Operations,
        };
    }

    private static SimOutcome RunFleet(ulong seed, SimOptions options)
    {
        var world = new Joining.FleetWorld(seed, options);
        return Watch(seed, world.Run, world.Fleet.Schedule, world.Fleet.Fabric.Trace, world.Faults.Tally, options.Timeline) with
        {
            Operations = world.Operations,
        };
    }

    private static SimOutcome RunServed(ulong seed, SimOptions options)
    {
        var world = new ServedWorld(seed, options);
        return Watch(seed, world.Run, world.Schedule, world.Trace, world.Faults, options.Timeline) with
        {
            Operations = world.Operations,
            Undecided = world.KeyedGroups?.Stats.Undecided ?? world.Data.Stats.Undecided,
            Transactions = world.HasGroups ? world.Commits : null,
            Keys = world.KeyedGroups?.Stats,
            Reached = world.Limits?.Reached ?? default,
            Locks = world.IsTyped ? world.Stats : null,
            Work = options.World == WorldKind.Queues ? world.Work.Stats : null,
            Data = options.World is WorldKind.Typed or WorldKind.Groups or WorldKind.Rumours ? world.Data.Stats : null,
        };
    }

    /// <summary>Runs a simulation and returns its outcome, without the operation counts.</summary>
    private static SimOutcome Watch(ulong seed, Action run, Schedule schedule, Trace trace, FaultTally faults, RunTimeline? timeline)
    {
        var (broken, detail) = CatchViolation(run);
        if (broken is not null)
            timeline?.Happens("faults", TimelineMarkKind.Breach, schedule.NowMicros, detail);
        return new SimOutcome(seed, trace.Hash, broken, detail, schedule.NowMicros, schedule.Steps, 0, 0, faults.Total, faults);
    }

    private static (string? Broken, string Detail) CatchViolation(Action world)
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
#pragma warning disable CA1031 // Any exception would have stopped a real member, so it is the outcome of the run.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return ("NothingThrows", e.ToString());
        }
    }
}
