namespace Quorate.Simulation.Planted;

/// <summary>The tool that detects a planted bug.</summary>
internal enum DetectionTool
{
    /// <summary>Seeds of a simulation.</summary>
    Seeds,

    /// <summary>A scenario file (tests/Quorate.Simulation.Tests/Scenarios) that passes without the bug.</summary>
    Play,

    /// <summary>An exhaustive exploration with the given number of proposals.</summary>
    Explorer,

    /// <summary>A named test with a fixed schedule, which ./test runs.</summary>
    Story,
}

/// <summary>One way to detect a planted bug.</summary>
/// <param name="Name">The name of the simulation, scenario or test.</param>
/// <param name="Bound">The number of seeds within which the bug must be detected, or the explorer's number of proposals.</param>
/// <param name="Seen">A seed known to detect the bug, which CI tries first, or 0. For the explorer, the number of timeouts.</param>
internal sealed record DetectionMethod(DetectionTool Tool, string Name, int Bound, int Seen)
{
    /// <summary>Whether the method uses seeds, a scenario or the explorer, rather than a separate test.</summary>
    public bool Simulated => Tool != DetectionTool.Story;

    /// <summary>Gets the options of the simulation.</summary>
    public SimOptions? Options { get; init; }

    public override string ToString() =>
        Tool switch
        {
            DetectionTool.Seeds => $"{Name}, {Bound} seeds",
            DetectionTool.Play => "scenario " + Name,
            _ => Name,
        };
}

/// <summary>A known bug that is injected deliberately for mutation testing (src/Core/Quorate.Kernel/Mutant.cs).</summary>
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
