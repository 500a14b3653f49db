using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Quorate.Style;

/// <summary>Checks the length of files, and finds unfinished code, empty catch blocks and vague type names (DESIGN §9).</summary>
public static partial class SourceFiles
{
    public const int MaxLines = 600;

    public static IReadOnlyList<Violation> Check(Source source)
    {
        var violations = new List<Violation>();
        string[] lines = source.Text.Split('\n');
        if (lines.Length > MaxLines + 1 && !IsOneEnum(source))
            violations.Add(new Violation(source.Name, $"has {lines.Length - 1} lines, more than {MaxLines}"));
        for (int i = 0; i < lines.Length; i++)
        {
            var match = Unfinished().Match(lines[i]);
            if (match.Success)
                violations.Add(new Violation($"{source.Name}:{i + 1}", "is not finished: " + match.Value));
        }
        foreach (Match match in EmptyCatch().Matches(source.Text))
            violations.Add(new Violation($"{source.Name}:{source.Text.AsSpan(0, match.Index).Count('\n') + 1}", "swallows an exception"));
        foreach (Match match in EmptyName().Matches(source.Text))
            violations.Add(new Violation(source.Name, "has a type with a vague name: " + match.Groups[1].Value));
        return violations;
    }

    /// <summary>Returns whether the file declares only an enum, which cannot be split.</summary>
    private static bool IsOneEnum(Source source) =>
        source.Tree.GetRoot().DescendantNodes().OfType<BaseTypeDeclarationSyntax>().ToArray() is [EnumDeclarationSyntax];

    [GeneratedRegex(@"\b(TODO|FIXME|HACK|XXX)\b|NotImplementedException|\[(Fact|Theory)\(Skip\s*=")]
    private static partial Regex Unfinished();

    [GeneratedRegex(@"catch\s*(\([^)]*\))?\s*\{\s*\}")]
    private static partial Regex EmptyCatch();

    [GeneratedRegex(@"\b(?:class|struct|interface|record)\s+(\w*(?:Manager|Helper|Helpers|Util|Utils|Utility|Utilities))\b")]
    private static partial Regex EmptyName();
}

public class SourceFileTests
{
    [Theory]
    [InlineData("src")]
    [InlineData("tests")]
    [InlineData("bench")]
    public void Files_are_short_finished_and_well_named(string folder) =>
        Violations.AssertNone([
            .. Files
                .Sources(folder)
                .Where(s => !s.Name.StartsWith("tests/Quorate.Style.Tests/", StringComparison.Ordinal))
                .SelectMany(SourceFiles.Check),
        ]);

    [Theory]
    [InlineData("// TODO: later", "is not finished")]
    [InlineData("throw new NotImplementedException();", "is not finished")]
    [InlineData("[Fact(Skip = \"slow\")]", "is not finished")]
    [InlineData("try { X(); } catch (Exception) { }", "swallows")]
    [InlineData("public sealed class SocketHelper", "vague name")]
    public void Each_violation_is_reported(string line, string what) =>
        Assert.Contains(
            what,
            Assert.Single(SourceFiles.Check(new Source("src/Snippet.cs", "namespace X;\n" + line + "\n"))).What,
            StringComparison.Ordinal
        );

    [Fact]
    public void A_long_file_is_reported()
    {
        Assert.Single(SourceFiles.Check(new Source("src/Snippet.cs", new string('\n', SourceFiles.MaxLines + 1))));
        Assert.Empty(SourceFiles.Check(new Source("src/Snippet.cs", new string('\n', SourceFiles.MaxLines))));
    }
}
