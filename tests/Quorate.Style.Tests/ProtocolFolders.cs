using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Quorate.Style;

/// <summary>Checks that each protocol is one folder that can be read alone (DESIGN §2).</summary>
public static class ProtocolFolders
{
    private const string Protocols = "Quorate.Protocols.";

    /// <summary>Returns whether code in a protocol's folder may use another folder.</summary>
    private static bool MayUse(string folder, string other) =>
        other == folder
        || other == "Quorums"
        || (other == "Paxos" && folder is "MultiPaxos" or "CasPaxos")
        || (other == "Leading" && folder is "Raft" or "Zab" or "MultiPaxos" or "PrimaryBackup");

    /// <summary>Finds files of one protocol that use the namespace of another.</summary>
    public static IReadOnlyList<Violation> CheckDependencies(IEnumerable<Source> sources)
    {
        var violations = new List<Violation>();
        foreach (var source in sources)
        {
            if (source.Folders is not ["src", "Core", "Quorate.Protocols", var folder, ..])
                continue;
            var root = source.Tree.GetRoot();
            foreach (var node in root.DescendantNodes())
            {
                if (node is not (QualifiedNameSyntax or MemberAccessExpressionSyntax) || node.GetFirstToken().Text != "Quorate")
                    continue;
                string text = node.ToString();
                if (!text.StartsWith(Protocols, StringComparison.Ordinal))
                    continue;
                string other = text[Protocols.Length..].Split('.', '<', '(')[0];
                if (node.Parent is BaseNamespaceDeclarationSyntax)
                    continue;
                if (!MayUse(folder, other))
                    violations.Add(new Violation(source.Name, "uses the protocol " + other));
            }
            var space = root.DescendantNodes().OfType<BaseNamespaceDeclarationSyntax>().FirstOrDefault();
            if (space is not null && space.Name.ToString() != Protocols + folder)
                violations.Add(new Violation(source.Name, "is in " + folder + "/ but in the namespace " + space.Name));
        }
        return [.. violations.Distinct()];
    }

    /// <summary>Finds protocol folders without a README.</summary>
    public static IReadOnlyList<Violation> CheckReadmes(IEnumerable<string> folders, Func<string, bool> exists) =>
        [.. folders.Where(f => !exists(f + "/README.md")).Select(f => new Violation(f, "has no README.md"))];
}

public class ProtocolFolderTests
{
    [Fact]
    public void No_protocol_uses_another() => Violations.AssertNone(ProtocolFolders.CheckDependencies(Files.Sources("src")));

    [Fact]
    public void Every_protocol_opens_with_a_README()
    {
        var folders = Files
            .Sources("src")
            .Where(s => s.Folders is ["src", "Core", "Quorate.Protocols", _, ..])
            .Select(s => string.Join('/', s.Folders[..4]))
            .Distinct();
        Violations.AssertNone(ProtocolFolders.CheckReadmes(folders, f => File.Exists(Checkout.PathOf(f))));
    }

    [Theory]
    [InlineData("using Quorate.Protocols.Zab;\nnamespace Quorate.Protocols.Raft;\nclass Snippet;")]
    [InlineData("namespace Quorate.Protocols.Raft;\nclass Snippet { object X() => new Quorate.Protocols.Zab.ZabCore(); }")]
    [InlineData("namespace Quorate.Protocols.Raft;\nclass Snippet { object X() => Quorate.Protocols.Paxos.Rule.First; }")]
    [InlineData("namespace Quorate.Protocols.Zab;\nclass Snippet;")]
    public void A_protocol_that_uses_another_is_reported(string text) =>
        Assert.Single(ProtocolFolders.CheckDependencies([new Source("src/Core/Quorate.Protocols/Raft/Snippet.cs", text)]));

    [Theory]
    [InlineData("Raft", "Quorums")]
    [InlineData("MultiPaxos", "Paxos")]
    [InlineData("Zab", "Leading")]
    public void An_allowed_dependency_passes(string folder, string other) =>
        Assert.Empty(
            ProtocolFolders.CheckDependencies([
                new Source(
                    $"src/Core/Quorate.Protocols/{folder}/Snippet.cs",
                    $"using Quorate.Protocols.{other};\nnamespace Quorate.Protocols.{folder};\nclass Snippet;"
                ),
            ])
        );

    [Fact]
    public void A_folder_without_a_README_is_reported() =>
        Assert.Single(ProtocolFolders.CheckReadmes(["src/Core/Quorate.Protocols/Raft"], _ => false));
}
