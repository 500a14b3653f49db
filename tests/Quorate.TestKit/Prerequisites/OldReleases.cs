namespace Quorate.TestKit;

/// <summary>Locates the builds of older releases, which <c>./test --all</c> creates from the Git history.</summary>
public static class OldReleases
{
    /// <summary>Gets the command of the last release without groups, or an empty string if it has not been built.</summary>
    public static string Before { get; } = Environment.GetEnvironmentVariable("QUORATE_INTEROP_BEFORE") ?? "";

    /// <summary>Gets the directory with the command and the client of a2f511f, or an empty string if they have not been built.</summary>
    public static string Release { get; } = Environment.GetEnvironmentVariable("QUORATE_RELEASE_A2F511F") ?? "";
}
