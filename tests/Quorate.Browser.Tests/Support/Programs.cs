namespace Quorate.Browser.Tests.Support;

/// <summary>Finds the programs that the tests need.</summary>
internal static class Programs
{
    /// <summary>Gets the browser. The headless shell is preferred, because it opens a tab at a fraction of the cost.</summary>
    public static string? Chromium { get; } = Find("chromium-headless-shell") ?? Find("chromium", "chromium-browser", "google-chrome");

    public static string? Find(params string[] names) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .SelectMany(folder => names.Select(name => Path.Join(folder, name)))
            .FirstOrDefault(File.Exists);
}

/// <summary>Marks a test that needs Chromium, which ./test installs where it can.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class BrowserFactAttribute : FactAttribute
{
    public BrowserFactAttribute() => Skip = Programs.Chromium is null ? "there is no chromium on the PATH" : null;
}

/// <inheritdoc cref="BrowserFactAttribute"/>
[AttributeUsage(AttributeTargets.Method)]
public sealed class BrowserTheoryAttribute : TheoryAttribute
{
    public BrowserTheoryAttribute() => Skip = new BrowserFactAttribute().Skip;
}

/// <summary>Marks a test that needs Node.js.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class NodeFactAttribute : FactAttribute
{
    public NodeFactAttribute() => Skip = Programs.Find("npm") is null ? "there is no npm on the PATH" : null;
}
