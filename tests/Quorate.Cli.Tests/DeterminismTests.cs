using System.Text.RegularExpressions;

namespace Quorate.Cli.Tests;

/// <summary>The same seed is the same world on every machine and in every build mode: seeds run again in processes whose code is compiled without optimization, at once with it, or for a processor without vectors, and the hashes of their traces must be equal.</summary>
[Trait("Category", "Pumped")]
[Trait("Tier", "Slow")]
public partial class DeterminismTests
{
    private static readonly Dictionary<string, string> s_unoptimized = new()
    {
        ["DOTNET_JITMinOpts"] = "1",
        ["DOTNET_TieredCompilation"] = "0",
        ["DOTNET_ReadyToRun"] = "0",
    };
    private static readonly Dictionary<string, string> s_plainProcessor = new() { ["DOTNET_EnableHWIntrinsic"] = "0" };
    private static readonly Dictionary<string, string> s_atOnce = new() { ["DOTNET_TieredCompilation"] = "0", ["DOTNET_gcServer"] = "1" };

    public static TheoryData<string, string, string> Worlds =>
        new()
        {
            { "core", "11..17", "1" },
            { "served", "21..23", "1" },
            { "calm", "31", "20" },
            { "busy", "41", "0.3" },
        };

    [Theory]
    [MemberData(nameof(Worlds))]
    public void A_seed_is_the_same_world_in_every_mode(string world, string seeds, string seconds)
    {
        string usual = HashOf(null, world, seeds, seconds, "1");
        Assert.Equal(usual, HashOf(s_unoptimized, world, seeds, seconds, "2"));
        Assert.Equal(usual, HashOf(s_plainProcessor, world, seeds, seconds, "1"));
        Assert.Equal(usual, HashOf(s_atOnce, world, seeds, seconds, "2"));
    }

    private static string HashOf(Dictionary<string, string>? environment, string world, string seeds, string seconds, string workers)
    {
        using var command = Command.Start(
            environment,
            "sim",
            "--world",
            world,
            "--seeds",
            seeds,
            "--fault-seconds",
            seconds,
            "--workers",
            workers
        );
        int code = command.WaitForEnd(120);
        Assert.True(code == 0, command.Out + command.Error);
        return Hash().Matches(command.Out)[^1].Value;
    }

    [GeneratedRegex("[0-9a-f]{16}")]
    private static partial Regex Hash();
}
