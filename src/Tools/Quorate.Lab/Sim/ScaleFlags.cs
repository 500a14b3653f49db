using System.CommandLine;
using Quorate.Commands;
using Quorate.Simulation;
using Quorate.Simulation.Scale;

namespace Quorate.Lab.Sim;

/// <summary>The options that set the size of <c>quorate sim --world scale</c>.</summary>
internal sealed class ScaleFlags
{
    public Option<int> Members { get; } =
        Flag.WithDefault(
            "--members",
            "N",
            ScaleWorld.DefaultMembers,
            $"Number of members to which --world scale grows, {ScaleWorld.MinMembers} to {ScaleWorld.MaxMembers}"
        );

    public Option<int> Partitions { get; } =
        Flag.WithDefault("--partitions", "N", ScaleWorld.DefaultPartitions, "Number of partitions in all groups of --world scale");

    public SimOptions Apply(ParseResult parsed, string? world, SimOptions options)
    {
        if (world != "scale")
        {
            if (parsed.GetResult(Members) is { Implicit: false } || parsed.GetResult(Partitions) is { Implicit: false })
                throw new CommandException("--members and --partitions need --world scale");
            return options;
        }
        int members = parsed.GetInRange(Members, ScaleWorld.MinMembers, ScaleWorld.MaxMembers);
        return options with { Members = members, Partitions = parsed.GetInRange(Partitions, 1, ScaleWorld.MaxPartitions(members)) };
    }
}
