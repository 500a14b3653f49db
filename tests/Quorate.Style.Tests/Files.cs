namespace Quorate.Style;

/// <summary>Reads the files of the checkout under test.</summary>
public static class Files
{
    /// <summary>Returns the C# files in a folder and its subfolders, without build output.</summary>
    public static IEnumerable<Source> Sources(string folder) => Find(folder, ".cs");

    /// <summary>Returns the files with these extensions in a folder and its subfolders. The folder "" means the root alone.</summary>
    public static IEnumerable<Source> Find(string folder, params string[] extensions) =>
        Directory
            .EnumerateFiles(Checkout.PathOf(folder), "*", folder.Length == 0 ? SearchOption.TopDirectoryOnly : SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(Checkout.Root, path).Replace('\\', '/'))
            .Where(name => extensions.Contains(Path.GetExtension(name)) && !IsBuildOutput(name))
            .Order(StringComparer.Ordinal)
            .Select(name => new Source(name, File.ReadAllText(Checkout.PathOf(name))));

    /// <summary>Returns the text of a file, an empty string for a folder, or null if neither exists.</summary>
    public static string? Read(string name)
    {
        string path = Checkout.PathOf(name);
        if (Directory.Exists(path))
            return "";
        return File.Exists(path) ? File.ReadAllText(path) : null;
    }

    private static bool IsBuildOutput(string name) =>
        name.Contains("/obj/", StringComparison.Ordinal) || name.Contains("/bin/", StringComparison.Ordinal);
}

/// <summary>A file and its text.</summary>
public sealed record Source(string Name, string Text)
{
    public string[] Folders => Name.Split('/')[..^1];

    public bool IsIn(string folder) => Name.StartsWith(folder, StringComparison.Ordinal);
}

/// <summary>The place where a rule is broken, and how.</summary>
public sealed record Violation(string Where, string What)
{
    public override string ToString() => Where + ": " + What;
}

public static class Violations
{
    /// <summary>Fails if there are violations, and lists one per line.</summary>
    public static void AssertNone(IReadOnlyCollection<Violation> violations) =>
        Assert.True(violations.Count == 0, string.Join('\n', violations.Select(b => b.ToString()).Prepend("")));
}
