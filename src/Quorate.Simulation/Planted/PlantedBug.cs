namespace Quorate.Simulation.Planted;

/// <summary>
/// The simulation or tool that detects a planted bug. Values without a comment run seeds of the <see cref="WorldKind"/> with the same name.
/// </summary>
internal enum DetectionTool
{
    Core,

    /// <summary>Seeds of the core simulation with <see cref="SimOptions.Varied"/>.</summary>
    Varied,
    Served,
    Typed,
    Queues,
    Groups,
    Keys,
    Cas,
    Pbft,

    /// <summary>Seeds of the core simulation with primary-backup.</summary>
    Backup,
    Swim,
    Commit,
    Convergent,
    Tree,

    /// <summary>A scenario file (tests/Quorate.Simulation.Tests/Scenarios) that passes without the bug.</summary>
    Play,

    /// <summary>An exhaustive exploration with the given number of proposals.</summary>
    Explorer,

    /// <summary>A named test with a fixed schedule, which ./test runs.</summary>
    Story,
}

/// <summary>One way to detect a planted bug.</summary>
/// <param name="Name">The name of the scenario or test. For seeds, it is the protocol, or empty for the default.</param>
/// <param name="Bound">The number of seeds within which the bug must be detected, or the explorer's number of proposals.</param>
/// <param name="Seen">A seed known to detect the bug, which CI tries first, or 0. For the explorer, the number of timeouts.</param>
internal sealed record DetectionMethod(DetectionTool Tool, string Name, int Bound, int Seen)
{
    /// <summary>Whether the method uses seeds, a scenario or the explorer, rather than a separate test.</summary>
    public bool Simulated => Tool != DetectionTool.Story;

    public override string ToString() =>
        Tool switch
        {
            DetectionTool.Play => "scenario " + Name,
            DetectionTool.Story => Name,
            DetectionTool.Explorer => "explorer",
            DetectionTool.Core => $"core, {Bound} seeds",
            DetectionTool.Varied => $"varied core, {Bound} seeds of {Name}",
            DetectionTool.Typed => $"typed, {Bound} seeds{(Name.Length > 0 ? " of " + Name : "")}",
            DetectionTool.Queues => $"queues, {Bound} seeds",
            DetectionTool.Groups => $"groups, {Bound} seeds",
            DetectionTool.Keys => $"keys, {Bound} seeds",
            DetectionTool.Cas => $"registers, {Bound} seeds",
            DetectionTool.Pbft => $"pbft, {Bound} seeds",
            DetectionTool.Swim => $"swim, {Bound} seeds",
            DetectionTool.Commit => $"{Name}, {Bound} seeds",
            DetectionTool.Convergent => $"gossip, {Bound} seeds",
            DetectionTool.Tree => $"trees, {Bound} seeds",
            DetectionTool.Backup => $"backups, {Bound} seeds",
            _ => $"served, {Bound} seeds",
        };
}

/// <summary>A known bug that is injected deliberately for mutation testing (src/Quorate.Kernel/Mutant.cs).</summary>
/// <param name="Section">The protocol or specification that contains the violated rule.</param>
/// <param name="Origin">Where the bug has occurred, or "no report is known" if it comes from a review of the design.</param>
/// <param name="Promise">The invariant that is expected to fail first.</param>
/// <param name="Methods">The ways to detect the bug, starting with those that the simulator runs.</param>
internal sealed record PlantedBug(
    string Name,
    string Section,
    string Rule,
    string Origin,
    string Promise,
    IReadOnlyList<DetectionMethod> Methods
)
{
    public bool Simulated => Methods.Count > 0 && Methods[0].Simulated;
}
