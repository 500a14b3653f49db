using Quorate.Commands;

namespace Quorate.Cli;

/// <summary>Asks the operator to confirm a destructive command.</summary>
internal static class UserConfirmation
{
    /// <summary>Prints the warning, and fails with the message <paramref name="otherwise"/> unless the operator enters yes.</summary>
    public static void Require(string warning, string otherwise)
    {
        if (Console.IsInputRedirected)
            throw new CommandException($"{otherwise}: pass --yes to confirm");
        StandardStreams.Output.EndBlocks();
        var visible = Console.IsOutputRedirected && !Console.IsErrorRedirected ? Console.Error : Console.Out;
        visible.Write($"{warning}Continue? (yes/no) ");
        if (!string.Equals(Console.ReadLine()?.Trim(), "yes", StringComparison.OrdinalIgnoreCase))
            throw new CommandException(otherwise);
    }
}
