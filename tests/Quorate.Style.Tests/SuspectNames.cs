using System.Buffers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Quorate.Style;

/// <summary>
/// Collects, without resolving any method body, the identifiers through which code can obtain values of some types: their names, their
/// aliases, and the names of the members that provide them.
/// </summary>
public sealed class SuspectNames
{
    /// <summary>Parts of the names of the framework's methods that return such types, as in ToHashSet.</summary>
    private static readonly SearchValues<string> s_parts = SearchValues.Create(
        ["Dictionary", "HashSet", "FrozenSet", "DateTime", "Async"],
        StringComparison.Ordinal
    );

    private readonly HashSet<string> _types;

    /// <summary>The folders in which each name of a member is visible. The empty string stands for all folders.</summary>
    private readonly ILookup<string, string> _members;

    private readonly Func<SimpleNameSyntax, bool> _isSuspectType;

    /// <param name="isSuspectType">Resolves a name in a declaration, because the sources have types of their own with the same names.</param>
    public SuspectNames(
        IReadOnlyList<SyntaxTree> trees,
        IEnumerable<string> types,
        IEnumerable<string> members,
        Func<SimpleNameSyntax, bool> isSuspectType
    )
    {
        _isSuspectType = isSuspectType;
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
            || text.AsSpan().ContainsAny(s_parts);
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
            MethodDeclarationSyntax method when IsSuspect(method.ReturnType) || method.ParameterList.Parameters.Any(ProvidesSuspect) =>
            [
                method.Identifier,
            ],
            _ => [],
        };

    /// <summary>Determines whether a method passes a suspect value to its caller, through an out parameter or a callback.</summary>
    private bool ProvidesSuspect(ParameterSyntax parameter) =>
        (parameter.Modifiers.Any(SyntaxKind.OutKeyword) || parameter.Type?.GetFirstToken().Text is "Action" or "Func")
        && IsSuspect(parameter.Type);

    private bool IsSuspect(TypeSyntax? type) =>
        type is not null
        && type.DescendantNodesAndSelf()
            .OfType<SimpleNameSyntax>()
            .Any(name => _types.Contains(name.Identifier.Text) && _isSuspectType(name));
}
