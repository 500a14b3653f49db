using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Quorate.Style;

/// <summary>
/// Limits the lines of code in a class, with its partial files added up. A protocol core is one algorithm and is exempt.
/// large-classes.txt lists the older classes above the limit. Their sizes may only fall; QUORATE_REWRITE=1 records the current ones.
/// </summary>
public static class ClassSizes
{
    public const int MaxLines = 500;

    /// <summary>Returns the classes above the limit. Blank lines and comments do not count.</summary>
    public static SortedDictionary<string, int> FindLarge(IEnumerable<Source> sources)
    {
        var sizes = new Dictionary<string, int>();
        foreach (var source in sources)
        {
            var root = CSharpSyntaxTree.ParseText(source.Text).GetRoot();
            foreach (var type in root.DescendantNodes(node => node is not TypeDeclarationSyntax).OfType<TypeDeclarationSyntax>())
            {
                if (source.IsIn("src/Quorate.Protocols/") && IsProtocolCore(type.Identifier.Text))
                    continue;
                string name = $"{(type.Parent as BaseNamespaceDeclarationSyntax)?.Name}.{type.Identifier.Text}";
                sizes[name] = sizes.GetValueOrDefault(name) + type.DescendantTokens().Select(LineOf).Distinct().Count();
            }
        }
        return new(sizes.Where(size => size.Value > MaxLines).ToDictionary(), StringComparer.Ordinal);
    }

    private static bool IsProtocolCore(string name) => name.EndsWith("Core", StringComparison.Ordinal) || name == "TotemRing";

    private static int LineOf(SyntaxToken token) => token.SyntaxTree!.GetLineSpan(token.Span).StartLinePosition.Line;
}

public class ClassSizeTests
{
    [Fact]
    public void No_class_grows_past_its_limit()
    {
        string list = House.PathOf("tests", "Quorate.Style.Tests", "large-classes.txt");
        var large = ClassSizes.FindLarge(House.Sources("src"));
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllLines(list, large.Select(c => $"{c.Value} {c.Key}"));
        var allowed = LongLines.Read(File.ReadAllText(list));
        Verdict.None([
            .. large
                .Where(c => c.Value > allowed.GetValueOrDefault(c.Key))
                .Select(c => new Breach(c.Key, $"has {c.Value} lines of code; move one of its jobs into a class of its own")),
        ]);
    }

    [Theory]
    [InlineData("src/Quorate.Runtime", "Host", ClassSizes.MaxLines, false)]
    [InlineData("src/Quorate.Runtime", "Host", ClassSizes.MaxLines + 1, true)]
    [InlineData("src/Quorate.Client", "ClientCore", ClassSizes.MaxLines + 1, true)]
    [InlineData("src/Quorate.Protocols", "RaftCore", ClassSizes.MaxLines + 1, false)]
    public void Partial_files_are_added_up(string folder, string name, int lines, bool isLarge)
    {
        Source Part(int size) =>
            new(
                $"{folder}/{name}.{size}.cs",
                $"partial class {name} {{\n{string.Concat(Enumerable.Repeat("// comment\n\nint x;\n", size - 2))}}}"
            );

        Assert.Equal(isLarge, ClassSizes.FindLarge([Part(100), Part(lines - 100)]).Count > 0);
    }
}
