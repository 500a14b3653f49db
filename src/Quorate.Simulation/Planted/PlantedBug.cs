namespace Quorate.Simulation.Planted;

/// <summary>The simulation or tool that detects a planted bug.</summary>
internal enum DetectionTool
{
    /// <summary>Seeds of the core world.</summary>
    Core,

    /// <summary>Seeds of the served world.</summary>
    Served,

    /// <summary>Seeds of the served world with clients of typed primitives.</summary>
    Typed,

    /// <summary>Seeds of the simulation of queues, countdowns and related primitives.</summary>
    Queues,

    /// <summary>Seeds of the simulation with typed clients in a group partition.</summary>
    Groups,

    /// <summary>Seeds of the CASPaxos simulation.</summary>
    Cas,

    /// <summary>Seeds of the PBFT simulation.</summary>
    Pbft,

    /// <summary>Seeds of the core world of primary-backup.</summary>
    Backup,

    /// <summary>Seeds of the SWIM simulation.</summary>
    Swim,

    /// <summary>Seeds of the world of atomic commit.</summary>
    Commit,

    /// <summary>Seeds of the world of convergent data.</summary>
    Convergent,

    /// <summary>Seeds of the world of broadcast trees.</summary>
    Tree,

    /// <summary>A scenario file (tests/Quorate.Simulation.Tests/Scenarios) that passes without the bug.</summary>
    Play,

    /// <summary>An exhaustive exploration with the given number of proposals.</summary>
    Explorer,

    /// <summary>A named test with a fixed schedule, which ./test runs.</summary>
    Story,
}

/// <summary>One way to detect a planted bug.</summary>
/// <param name="Tool">In which world.</param>
/// <param name="Name">The play or the story; for seeds the protocol, or nothing where it is the usual one.</param>
/// <param name="Bound">Seeds within which it must be caught; the explorer's number of proposals.</param>
/// <param name="Seen">A seed that was seen to catch it, or 0: CI begins with it.</param>
internal sealed record DetectionMethod(DetectionTool Tool, string Name, int Bound, int Seen)
{
    /// <summary>Whether the method uses seeds, a scenario or the explorer, rather than a separate test.</summary>
    public bool Simulated => Tool != DetectionTool.Story;

    public override string ToString() => Tool switch
    {
        DetectionTool.Play => "play " + Name,
        DetectionTool.Story => Name,
        DetectionTool.Explorer => "explorer",
        DetectionTool.Core => $"core, {Bound} seeds",
        DetectionTool.Typed => $"typed, {Bound} seeds{(Name.Length > 0 ? " of " + Name : "")}",
        DetectionTool.Queues => $"queues, {Bound} seeds",
        DetectionTool.Groups => $"groups, {Bound} seeds",
        DetectionTool.Cas => $"registers, {Bound} seeds",
        DetectionTool.Pbft => $"liars, {Bound} seeds",
        DetectionTool.Swim => $"swim, {Bound} seeds",
        DetectionTool.Commit => $"{Name}, {Bound} seeds",
        DetectionTool.Convergent => $"gossip, {Bound} seeds",
        DetectionTool.Tree => $"trees, {Bound} seeds",
        DetectionTool.Backup => $"backups, {Bound} seeds",
        _ => $"served, {Bound} seeds",
    };
}

/// <summary>A known bug that is injected deliberately for mutation testing (src/Quorate.Kernel/Mutants.cs).</summary>
/// <param name="Name">As the enum has it.</param>
/// <param name="Section">Whose rule it leaves out: a protocol, or a page of rules.</param>
/// <param name="Rule">The rule.</param>
/// <param name="Origin">Whose bug it was; "no report is known" where the rule comes from our own attacks on the design.</param>
/// <param name="Promise">The promise that is expected to break first.</param>
/// <param name="Methods">How it is caught, the ways of the simulator first.</param>
internal sealed record PlantedBug(string Name, string Section, string Rule, string Origin, string Promise,
    IReadOnlyList<DetectionMethod> Methods)
{
    public bool Simulated => Methods.Count > 0 && Methods[0].Simulated;
}
