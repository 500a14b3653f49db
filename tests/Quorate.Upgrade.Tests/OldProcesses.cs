namespace Quorate.Upgrade.Tests;

/// <summary>Describes how the tests start the programs of an earlier release, which spend most of their time in the JIT compiler.</summary>
internal static class OldProcesses
{
    /// <summary>Except in ./test --full, the processes exit before it pays off to compile a method again with optimizations.</summary>
    public static ChildOptions Options { get; } =
        new() { Environment = Amounts.Full ? [] : [("DOTNET_TC_CallCounting", "0"), ("DOTNET_TieredPGO", "0")] };

    public static ClusterOptions ClusterOf(EarlierRelease release, Action<string> log) =>
        new()
        {
            Program = release.Command,
            Environment = Options.Environment,
            Log = log,
        };
}
