using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Quorate.Style;

/// <summary>
/// Collects, without resolving anything, the identifiers through which code can reach some types: their names, their aliases, and the
/// names of the members whose declarations mention them.
/// </summary>
public sealed class SuspectNames
{
    /// <summary>Parts of the names of the framework's methods that return such types, as in ToHashSet.</summary>
    private static readonly string[] s_parts = ["Dictionary", "HashSet", "FrozenSet", "DateTime", "Async"];

    private readonly HashSet<string> _types;

    /// <summary>The folders in which each name of a member is visible. The empty string stands for all folders.</summary>
    private readonly ILookup<string, string> _members;

    public SuspectNames(IReadOnlyList<SyntaxTree> trees, IEnumerable<string> types, IEnumerable<string> members)
    {
        var declarations = trees.SelectMany(tree => tree.GetRoot().DescendantNodes(MayContainDeclarations)).ToList();
        _types = [.. types, .. declarations.OfType<UsingDirectiveSyntax>().Select(d => d.Alias?.Name.Identifier.Text).OfType<string>()];
        _members = declarations
            .SelectMany(node => SuspectsDeclaredBy(node).Select(name => (Name: name.Text, Folder: VisibilityOf(node))))
            .Concat(members.Select(name => (Name: name, Folder: "")))
            .Distinct()
            .ToLookup(member => member.Name, member => member.Folder);
    }

    public bool Contains(SimpleNameSyntax name)
    {
        string text = name.Identifier.Text;
        return (_types.Contains(text) && MayBeType(name))
            || (
                _members.Contains(text)
                && _members[text].Any(folder => name.SyntaxTree.FilePath.StartsWith(folder, StringComparison.Ordinal))
            )
            || s_parts.Any(text.Contains);
    }

    /// <summary>Returns the folder of a private member, which contains all files of its class, and otherwise the empty string.</summary>
    private static string VisibilityOf(SyntaxNode declaration)
    {
        bool isPrivate = declaration is MemberDeclarationSyntax member
            ? member.Modifiers.Any(SyntaxKind.PrivateKeyword) && !member.Modifiers.Any(SyntaxKind.ProtectedKeyword)
            : declaration.Parent?.Parent is not RecordDeclarationSyntax;
        string path = declaration.SyntaxTree.FilePath;
        return isPrivate ? path[..(path.LastIndexOf('/') + 1)] : "";
    }

    /// <summary>Excludes a name after a dot, unless the expression starts with the framework's namespace or an alias.</summary>
    private bool MayBeType(SimpleNameSyntax name) =>
        name.Parent is not MemberAccessExpressionSyntax access
        || access.GetFirstToken().Text is "System" or "global"
        || _types.Contains(access.GetFirstToken().Text);

    private static bool MayContainDeclarations(SyntaxNode node) =>
        node is CompilationUnitSyntax or BaseNamespaceDeclarationSyntax or TypeDeclarationSyntax or ParameterListSyntax;

    private IEnumerable<SyntaxToken> SuspectsDeclaredBy(SyntaxNode node) =>
        node switch
        {
            FieldDeclarationSyntax { Declaration: var field } when IsSuspect(field.Type) => field.Variables.Select(v => v.Identifier),
            PropertyDeclarationSyntax property when IsSuspect(property.Type) => [property.Identifier],
            ParameterSyntax parameter when IsSuspect(parameter.Type) => [parameter.Identifier],
            MethodDeclarationSyntax method when IsSuspect(method.ReturnType) || IsSuspect(method.ParameterList) => [method.Identifier],
            _ => [],
        };

    private bool IsSuspect(SyntaxNode? signature) => signature?.DescendantTokens().Any(token => _types.Contains(token.Text)) == true;
}
