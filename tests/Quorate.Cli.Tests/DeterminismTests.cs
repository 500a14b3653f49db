using System.Text.RegularExpressions;

namespace Quorate.Cli.Tests;

/// <summary>
/// Checks that a seed gives the same simulation on every machine and in every compilation mode. It repeats seeds in processes without
/// optimization, without tiering and without vector instructions, and compares the hashes of their traces.
/// </summary>
[Trait("Category", "Simulated")]
[Trait("Tier", "Slow")]
public partial class DeterminismTests
{
    private static readonly (string, string)[] s_unoptimized =
    [
        ("DOTNET_JITMinOpts", "1"),
        ("DOTNET_TieredCompilation", "0"),
        ("DOTNET_ReadyToRun", "0"),
    ];
    private static readonly (string, string)[] s_withoutIntrinsics = [("DOTNET_EnableHWIntrinsic", "0")];
    private static readonly (string, string)[] s_withoutTiering = [("DOTNET_TieredCompilation", "0"), ("DOTNET_gcServer", "1")];

    /// <summary>The seeds select a CASPaxos core, a Raft core and whole members with clients.</summary>
    [Fact]
    public void Seeds_give_the_same_trace_in_every_compilation_mode() => AssertSameTrace(["--seeds", "21..24", "--fault-seconds", "0.3"]);

    [Theory]
    [InlineData("core", "11..17", "1")]
    [InlineData("served", "21..23", "1")]
    [InlineData("calm", "31", "20")]
    [InlineData("busy", "41", "0.3")]
    [Trait("Tier", "Full")]
    public void Further_simulations_give_the_same_trace_in_every_compilation_mode(string kind, string seeds, string seconds) =>
        AssertSameTrace(["--world", kind, "--seeds", seeds, "--fault-seconds", seconds]);

    private static void AssertSameTrace(string[] simulation)
    {
        string usual = HashOf([], simulation, "1");
        Assert.Equal(usual, HashOf(s_unoptimized, simulation, "2"));
        Assert.Equal(usual, HashOf(s_withoutIntrinsics, simulation, "1"));
        Assert.Equal(usual, HashOf(s_withoutTiering, simulation, "2"));
    }

    /// <summary>Runs a simulation. The timeout is long because simulations run at idle priority.</summary>
    private static string HashOf((string, string)[] environment, string[] simulation, string workers)
    {
        string[] sim = ["sim", .. simulation, "--workers", workers];
        var result = ChildProcess.Run([TestedCommand.Managed, .. sim], seconds: 3600, new ChildOptions { Environment = environment });
        return Hash().Matches(result.AssertSuccess())[^1].Value;
    }

    [GeneratedRegex("[0-9a-f]{16}")]
    private static partial Regex Hash();
}
