using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Quorate.Style;

/// <summary>
/// Limits the statements in a class, with its partial files added up. A protocol core is one algorithm and is exempt.
/// large-classes.txt lists the classes above the limit.
/// </summary>
public static class ClassSizes
{
    public const int MaxStatements = 400;

    /// <summary>Returns the classes above the limit.</summary>
    public static SortedDictionary<string, int> FindLarge(IEnumerable<Source> sources)
    {
        var sizes = new Dictionary<string, int>();
        foreach (var source in sources)
        {
            var root = source.Tree.GetRoot();
            foreach (var type in root.DescendantNodes(node => node is not TypeDeclarationSyntax).OfType<TypeDeclarationSyntax>())
            {
                if (source.IsIn("src/Core/Quorate.Protocols/") && IsProtocolCore(type.Identifier.Text))
                    continue;
                string name = $"{(type.Parent as BaseNamespaceDeclarationSyntax)?.Name}.{type.Identifier.Text}";
                sizes[name] = sizes.GetValueOrDefault(name) + type.DescendantNodes().Count(IsStatement);
            }
        }
        return new(sizes.Where(size => size.Value > MaxStatements).ToDictionary(), StringComparer.Ordinal);
    }

    private static bool IsProtocolCore(string name) => name.EndsWith("Core", StringComparison.Ordinal) || name == "TotemRing";

    /// <summary>Counts the shorter forms of a statement too, so that choosing one gains nothing. Planted bugs do not count.</summary>
    private static bool IsStatement(SyntaxNode node) =>
        node switch
        {
            BlockSyntax or LocalDeclarationStatementSyntax => false,
            ExpressionStatementSyntax => !node.GetFirstToken().Text.Equals("Mutants", StringComparison.Ordinal),
            StatementSyntax or VariableDeclaratorSyntax or ArrowExpressionClauseSyntax or SwitchExpressionArmSyntax => true,
            PropertyDeclarationSyntax property => property.AccessorList is not null,
            _ => false,
        };
}

public class ClassSizeTests
{
    [Fact]
    public void No_class_grows_past_its_limit() =>
        Violations.AssertNone([
            .. Allowances
                .FindExceeded("large-classes.txt", ClassSizes.FindLarge(Files.Sources("src")))
                .Select(size => new Violation(size.Key, $"has {size.Value} statements; move one of its jobs into a class of its own")),
        ]);

    [Theory]
    [InlineData("src/Core/Quorate.Runtime", "Host", ClassSizes.MaxStatements, false)]
    [InlineData("src/Core/Quorate.Runtime", "Host", ClassSizes.MaxStatements + 1, true)]
    [InlineData("src/Quorate.Client", "ClientCore", ClassSizes.MaxStatements + 1, true)]
    [InlineData("src/Core/Quorate.Protocols", "RaftCore", ClassSizes.MaxStatements + 1, false)]
    public void Partial_files_are_added_up(string folder, string name, int statements, bool isLarge)
    {
        Source Part(int size) => new($"{folder}/{name}.{size}.cs", $"partial class {name} {{ {Repeat("int x;\n", size)} }}");

        Assert.Equal(isLarge, ClassSizes.FindLarge([Part(100), Part(statements - 100)]).Count > 0);
    }

    [Theory]
    [InlineData("int a, b;", 2)]
    [InlineData("int A => 1; int B { get; set; }", 2)]
    [InlineData("void M() { int a = 1; if (a > 0) { N(); } }", 3)]
    [InlineData("void M()\n{\n// comment\nN(\n1,\n2\n);\n}", 1)]
    [InlineData("int M(int a) => a switch { 0 => 1, _ => 2 };", 3)]
    [InlineData("void M() { N(); Mutants.Swap(Mutant.X, ref a, 0); }", 1)]
    public void The_size_does_not_depend_on_the_layout(string members, int statements)
    {
        var source = new Source("src/A.cs", $"namespace N; class A {{ {members} {Repeat("int x;", ClassSizes.MaxStatements)} }}");

        Assert.Equal(ClassSizes.MaxStatements + statements, ClassSizes.FindLarge([source])["N.A"]);
    }

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));
}
