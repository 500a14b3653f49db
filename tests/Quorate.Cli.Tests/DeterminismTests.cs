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

    public static TheoryData<string, string, string> Simulations =>
        new()
        {
            { "core", "11..17", "1" },
            { "served", Amounts.Full ? "21..23" : "21", "1" },
            { "calm", "31", Amounts.Full ? "20" : "5" },
            { "busy", "41", "0.3" },
        };

    [Theory]
    [MemberData(nameof(Simulations))]
    public void A_seed_gives_the_same_trace_in_every_compilation_mode(string kind, string seeds, string seconds)
    {
        string usual = HashOf([], kind, seeds, seconds, "1");
        Assert.Equal(usual, HashOf(s_unoptimized, kind, seeds, seconds, "2"));
        Assert.Equal(usual, HashOf(s_withoutIntrinsics, kind, seeds, seconds, "1"));
        Assert.Equal(usual, HashOf(s_withoutTiering, kind, seeds, seconds, "2"));
    }

    /// <summary>Runs a simulation. The timeout is long because simulations run at idle priority.</summary>
    private static string HashOf((string, string)[] environment, string kind, string seeds, string seconds, string workers)
    {
        string[] sim = ["sim", "--world", kind, "--seeds", seeds, "--fault-seconds", seconds, "--workers", workers];
        var result = ChildProcess.Run([TestedCommand.Path, .. sim], seconds: 3600, new ChildOptions { Environment = environment });
        return Hash().Matches(result.AssertSuccess())[^1].Value;
    }

    [GeneratedRegex("[0-9a-f]{16}")]
    private static partial Regex Hash();
}
