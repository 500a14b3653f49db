namespace Quorate.Jobs;

/// <summary>The scope that an application has registered for its jobs.</summary>
internal sealed record JobScope(string Name, bool? ContinuesUnscopedJobs)
{
    private const int MaxLength = 64;

    public static bool IsName(string? name) =>
        name is { Length: > 0 and <= MaxLength } && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');

    public static string Check(string name) =>
        IsName(name)
            ? name
            : throw new ArgumentException(
                $"The job scope \"{name}\" is invalid. Use 1 to {MaxLength} ASCII letters, digits, dots, hyphens or underscores."
            );
}
