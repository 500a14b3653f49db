namespace Quorate.Cli.Tests.Support;

/// <summary>Runs the commands that the native build lacks, such as <c>sim</c> and <c>bench</c>.</summary>
internal static class ManagedCommand
{
    /// <summary>The members that the command starts inherit this variable, which reduces the CPU time of a short run.</summary>
    private static readonly ChildOptions s_options = new()
    {
        Environment = [("QUORATE_SEGMENTBYTES", $"{ClusterOptions.SmallSegmentBytes}")],
    };

    public static ProcessResult Run(params string[] arguments) => ChildProcess.Run([TestedCommand.Managed, .. arguments], 120, s_options);

    public static ChildProcess Start(params string[] arguments) =>
        ChildProcess.Start([TestedCommand.Managed, .. arguments], s_options with { KeepInputOpen = true });
}
