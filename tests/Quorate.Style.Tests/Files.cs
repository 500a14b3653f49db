using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Quorate.Style;

/// <summary>Reads the files of the checkout under test.</summary>
public static class Files
{
    private static readonly ConcurrentDictionary<string, string[]> s_names = [];
    private static readonly ConcurrentDictionary<string, Source> s_sources = [];

    /// <summary>Returns the C# files in a folder and its subfolders, without build output.</summary>
    public static IEnumerable<Source> Sources(string folder) => Find(folder, ".cs");

    /// <summary>Returns the files with these extensions in a folder and its subfolders. The folder "" means the root alone.</summary>
    public static IEnumerable<Source> Find(string folder, params string[] extensions) =>
        s_names
            .GetOrAdd(folder, List)
            .Where(name => extensions.Contains(Path.GetExtension(name)))
            .Select(name => s_sources.GetOrAdd(name, static name => new Source(name, File.ReadAllText(Checkout.PathOf(name)))));

    /// <summary>Returns the text of a file, an empty string for a folder, or null if neither exists.</summary>
    public static string? Read(string name)
    {
        string path = Checkout.PathOf(name);
        if (Directory.Exists(path))
            return "";
        return File.Exists(path) ? File.ReadAllText(path) : null;
    }

    private static string[] List(string folder) =>
        [
            .. PathsIn(Checkout.PathOf(folder), recurse: folder.Length > 0)
                .Select(path => Path.GetRelativePath(Checkout.Root, path).Replace('\\', '/'))
                .Order(StringComparer.Ordinal),
        ];

    private static IEnumerable<string> PathsIn(string directory, bool recurse) =>
        Directory
            .EnumerateDirectories(directory)
            .Where(child => recurse && Path.GetFileName(child) is not ("bin" or "obj"))
            .SelectMany(child => PathsIn(child, recurse))
            .Concat(Directory.EnumerateFiles(directory));
}

/// <summary>A file and its text.</summary>
public sealed record Source(string Name, string Text)
{
    /// <summary>No rule needs nullable analysis, for which the compiler would bind every method a second time.</summary>
    private static readonly CSharpParseOptions s_options = new CSharpParseOptions(
        LanguageVersion.Latest,
        DocumentationMode.None
    ).WithFeatures([new("run-nullable-analysis", "never")]);

    private readonly Lazy<SyntaxTree> _tree = new(() => CSharpSyntaxTree.ParseText(Text, s_options, Name));

    /// <summary>Gets the text as C# syntax, which is parsed once for all rules.</summary>
    public SyntaxTree Tree => _tree.Value;

    public string[] Folders => Name.Split('/')[..^1];

    public string Project => Folders[1] is "Core" or "Tools" ? Folders[2] : Folders[1];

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
