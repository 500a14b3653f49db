using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Quorate.TestKit.Values;

/// <summary>Generates and compiles types, values and one-step changes of those types.</summary>
/// <remarks>To use it in another test project, link the files of this folder, and reference Microsoft.CodeAnalysis.CSharp.</remarks>
internal static class TypeGenerator
{
    private const string Common = """
        global using System;
        global using System.Collections.Generic;
        global using System.Linq;
        global using System.Runtime.CompilerServices;
        global using System.Text.Json.Serialization;
        global using Quorate;
        static class Seen
        {
            public static string Of(Func<object?> observe)
            {
                try { return observe() is { } seen ? FormattableString.Invariant($"{seen}") : "null"; }
                catch (Exception failure) { return failure.GetType().Name; }
            }
        }
        """;

    private static readonly MetadataReference[] s_references =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
            .Split(Path.PathSeparator)
            .Where(static file =>
                Path.GetFileNameWithoutExtension(file)
                    is "Quorate.Client"
                        or "Quorate.Jobs"
                        or "System.Private.CoreLib"
                        or "System.Runtime"
                        or "System.Collections"
                        or "System.Linq"
                        or "System.Text.Json"
            )
            .Select(static file => MetadataReference.CreateFromFile(file)),
    ];

    /// <summary>Generates one change for each seed below <paramref name="seeds"/>, and compiles them all into one assembly.</summary>
    /// <param name="seeds">The number of seeds.</param>
    /// <param name="kinds">The kinds of members to draw from, such as <see cref="MemberKind.PlainData"/>.</param>
    /// <param name="rootInterface">An interface without members that each root type implements.</param>
    /// <param name="declarations">Further types for each release's namespace. They can use <c>Value</c>, and <c>RELEASE</c> for 1 or 2.</param>
    /// <param name="retypings">If specified, the seeds make these changes in turn, and no others.</param>
    public static List<TypeChange> Generate(
        int seeds,
        MemberKind[] kinds,
        string rootInterface = "",
        string declarations = "",
        (MemberKind From, MemberKind To)[]? retypings = null
    )
    {
        var drafts = Enumerable.Range(0, seeds).Select(seed => new TypeDraft(seed, kinds, retypings?[seed % retypings.Length])).ToList();
        var assembly = Compile([Common, .. drafts.SelectMany(draft => new[] { SourceOf(draft, false), SourceOf(draft, true) })]);
        return drafts.ConvertAll(draft => new TypeChange(draft, RootOf(draft, false), RootOf(draft, true)));

        string SourceOf(TypeDraft draft, bool isAfter) =>
            $"namespace {NamespaceOf(draft, isAfter)};\n{draft.SourceOf(isAfter, rootInterface)}\n"
            + declarations.Replace("RELEASE", isAfter ? "2" : "1");

        Type RootOf(TypeDraft draft, bool isAfter) => assembly.GetType($"{NamespaceOf(draft, isAfter)}.Value", throwOnError: true)!;
    }

    private static string NamespaceOf(TypeDraft draft, bool isAfter) => $"Seed{draft.Seed}.{(isAfter ? "After" : "Before")}";

    /// <summary>The assembly is loaded into the default context, so that its types can be found by name.</summary>
    private static Assembly Compile(string[] sources)
    {
        var compilation = CSharpCompilation.Create(
            $"Generated{Guid.NewGuid():N}",
            sources.Select(static source => CSharpSyntaxTree.ParseText(source)),
            s_references,
            new(
                OutputKind.DynamicallyLinkedLibrary,
                allowUnsafe: true,
                concurrentBuild: false,
                nullableContextOptions: NullableContextOptions.Enable
            )
        );
        using var image = new MemoryStream();
        if (compilation.Emit(image).Diagnostics.FirstOrDefault(static one => one.Severity == DiagnosticSeverity.Error) is { } error)
            throw new InvalidOperationException($"The generated code does not compile: {error}\n{error.Location.SourceTree}");
        image.Position = 0;
        return System.Runtime.Loader.AssemblyLoadContext.Default.LoadFromStream(image);
    }
}
