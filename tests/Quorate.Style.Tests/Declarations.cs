using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Quorate.Style;

/// <summary>Checks that namespaces are file-scoped, and that types and members state their accessibility.</summary>
/// <remarks>In projects other than tests, the build checks these rules from .editorconfig.</remarks>
public static class Declarations
{
    public static IEnumerable<Violation> Check(Source source)
    {
        var members = source.Tree.GetRoot().DescendantNodes(node => node is CompilationUnitSyntax or MemberDeclarationSyntax);
        foreach (var member in members.OfType<MemberDeclarationSyntax>())
        {
            string where = $"{source.Name}:{member.GetLocation().GetLineSpan().StartLinePosition.Line + 1}";
            if (member is NamespaceDeclarationSyntax)
                yield return new Violation(where, "the namespace is not file-scoped");
            else if (NeedsAccessibility(member) && !member.Modifiers.Any(IsAccessibility))
                yield return new Violation(where, "the declaration does not state its accessibility");
        }
    }

    private static bool NeedsAccessibility(MemberDeclarationSyntax member) =>
        member switch
        {
            BaseNamespaceDeclarationSyntax or GlobalStatementSyntax or EnumMemberDeclarationSyntax => false,
            DestructorDeclarationSyntax or { Parent: InterfaceDeclarationSyntax } => false,
            ConstructorDeclarationSyntax => !member.Modifiers.Any(SyntaxKind.StaticKeyword),
            MethodDeclarationSyntax when member.Modifiers.Any(SyntaxKind.PartialKeyword) => false,
            _ => !member.ChildNodes().OfType<ExplicitInterfaceSpecifierSyntax>().Any(),
        };

    private static bool IsAccessibility(SyntaxToken modifier) =>
        SyntaxFacts.IsAccessibilityModifier(modifier.Kind()) || modifier.IsKind(SyntaxKind.FileKeyword);
}

public class DeclarationTests
{
    [Theory]
    [InlineData("tests")]
    [InlineData("samples")]
    public void Namespaces_are_file_scoped_and_accessibility_is_stated(string folder) =>
        Violations.AssertNone([.. Files.Sources(folder).SelectMany(Declarations.Check)]);

    [Theory]
    [InlineData("namespace A { }", true)]
    [InlineData("class A { }", true)]
    [InlineData("public class A { int _b; }", true)]
    [InlineData("public class A { A() { } }", true)]
    [InlineData("public class A { private class B { void C() { } } }", true)]
    [InlineData("namespace A; file enum B { C }", false)]
    [InlineData("public interface IA { void B(); }", false)]
    [InlineData("public class A : IA { static A() { } ~A() { } void IA.B() { } }", false)]
    public void Each_violation_is_reported(string code, bool isReported) =>
        Assert.Equal(isReported, Declarations.Check(new Source("src/A.cs", code)).Any());
}
