namespace Quorate.Commands;

/// <summary>Ends the command with one clear line on standard error and a code: 2 for what its caller got wrong (nothing was touched), 1 for what went wrong.</summary>
internal sealed class CommandException(string message, int code = 2) : Exception(message)
{
    public int Code { get; } = code;

    /// <summary>Refuses a value of an option that is none of those allowed.</summary>
    public static void Unless(IReadOnlyList<string> allowed, string option, string value)
    {
        if (!allowed.Contains(value)) throw new CommandException($"{option}: '{value}' is not allowed; it must be {string.Join(" or ", allowed)}");
    }
}
