using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace Quorate.Cli.Tests;

/// <summary>Checks that planted bugs and rule counters are compiled only with -p:Mutants=true, and are absent from a release.</summary>
public class ReleaseAssembliesTests
{
    [Fact]
    public void No_release_assembly_contains_planted_bugs()
    {
        string[] ours =
        [
            .. Directory
                .GetFiles(AppContext.BaseDirectory, "Quorate*.dll")
                .Where(f => !Path.GetFileName(f).Contains(".Test", StringComparison.Ordinal)),
        ];
        Assert.Contains(ours, f => Path.GetFileName(f) == "Quorate.Kernel.dll");
        Assert.Contains(ours, f => Path.GetFileName(f) == "Quorate.Storage.dll");
        Assert.Contains(ours, f => Path.GetFileName(f) == "Quorate.Cli.dll");
        Assert.True(ours.Length >= 9, string.Join(", ", ours.Select(Path.GetFileName)));
        Assert.All(ours, file => Assert.DoesNotContain(UsedIn(file), IsPlanted));
        Assert.Equal([nameof(Mutants.Swap), nameof(Mutants.Run)], typeof(Mutants).GetMembers(Declared).Select(m => m.Name));
    }

    /// <summary>Proves that the check finds these names, with this test's own assembly.</summary>
    [Fact]
    public void A_use_of_a_planted_bug_is_detected() =>
        Assert.Contains(UsedIn(typeof(ReleaseAssembliesTests).Assembly.Location), IsPlanted);

    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Static | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static bool IsPlanted(string name) => name is nameof(Mutant) or nameof(Mutants);

    /// <summary>Returns the types that an assembly references.</summary>
    private static List<string> UsedIn(string file)
    {
        using var stream = File.OpenRead(file);
        using var image = new PEReader(stream);
        var reader = image.GetMetadataReader();
        return [.. reader.TypeReferences.Select(handle => reader.GetString(reader.GetTypeReference(handle).Name))];
    }
}
