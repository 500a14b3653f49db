using System.Xml.Linq;

namespace Quorate.Style;

/// <summary>Checks the references between projects (DESIGN §2). A project may also use what it references indirectly.</summary>
public static class ProjectDependencies
{
    private static readonly SortedDictionary<string, string[]> s_mayReference = new(StringComparer.Ordinal)
    {
        ["Quorate.Kernel"] = [],
        ["Quorate.Analyzers"] = [],
        ["Quorate.Wire"] = ["Quorate.Kernel"],
        ["Quorate.Protocols"] = ["Quorate.Kernel"],
        ["Quorate.Primitives"] = ["Quorate.Wire"],
        ["Quorate.Storage"] = ["Quorate.Wire"],
        ["Quorate.Transport"] = ["Quorate.Wire"],
        ["Quorate.Runtime"] = ["Quorate.Kernel", "Quorate.Protocols", "Quorate.Primitives", "Quorate.Storage", "Quorate.Transport"],
        ["Quorate.ZooKeeper"] = ["Quorate.Runtime"],
        ["Quorate.Typed"] = ["Quorate.Runtime"],
        ["Quorate.Client"] = ["Quorate.Wire"],
        ["Quorate"] = ["Quorate.ZooKeeper", "Quorate.Typed", "Quorate.Client", "Quorate.Jobs"],
        ["Quorate.Simulation"] = ["Quorate.ZooKeeper", "Quorate.Typed", "Quorate.Client"],
        ["Quorate.Commands"] = ["Quorate"],
        ["Quorate.Lab"] = ["Quorate.Commands", "Quorate.Simulation"],
        ["Quorate.Lessons"] = ["Quorate.Simulation"],
        ["Quorate.Lessons.Planted"] = [],
        ["Quorate.Cli"] = ["Quorate.Commands", "Quorate.Lab", "Quorate.Lessons", "Quorate.Lessons.Planted"],
        ["Quorate.DistributedLock"] = ["Quorate.Client"],
        ["Quorate.AspNetCore"] = ["Quorate.Client"],
        ["Quorate.Jobs"] = ["Quorate.Client"],
        ["Quorate.Orleans"] = ["Quorate.Client"],
        ["Quorate.ServiceDiscovery"] = ["Quorate.Client"],
        ["Quorate.SignalR"] = ["Quorate.Client"],
        ["Quorate.Hosting.Aspire"] = ["Quorate.Cli"],
    };

    /// <summary>Other projects use only the framework, and on .NET 8 the packages that later frameworks contain.</summary>
    private static readonly string[] s_mayUsePackages =
    [
        "Quorate.Analyzers",
        "Quorate.Commands",
        "Quorate.DistributedLock",
        "Quorate.Hosting.Aspire",
        "Quorate.Jobs",
        "Quorate.Orleans",
        "Quorate.ServiceDiscovery",
    ];

    /// <summary>The one exception: the framework cannot read ZooKeeper's Snappy snapshots.</summary>
    private static readonly (string Project, string Package) s_decompressor = ("Quorate", "Snappier");

    public static IReadOnlyList<Violation> Check(IEnumerable<(string Project, string Xml)> projects)
    {
        var violations = new List<Violation>();
        foreach (var (project, xml) in projects)
        {
            if (!s_mayReference.TryGetValue(project, out string[]? allowed))
            {
                violations.Add(new Violation(project, "is not a project that DESIGN §2 lists"));
                continue;
            }
            var document = XDocument.Parse(xml);
            foreach (
                string name in Includes(document, "ProjectReference").Select(r => Path.GetFileNameWithoutExtension(r.Replace('\\', '/')))
            )
                if (!allowed.Contains(name))
                    violations.Add(new Violation(project, "may not reference " + name));
            document.Descendants("ItemGroup").Where(g => (string?)g.Attribute("Condition") == "'$(TargetFramework)' == 'net8.0'").Remove();
            if (!s_mayUsePackages.Contains(project))
                foreach (string name in Includes(document, "PackageReference").Where(name => (project, name) != s_decompressor))
                    violations.Add(new Violation(project, "may not use the package " + name));
        }
        return violations;
    }

    /// <summary>Returns the projects in src/.</summary>
    public static IEnumerable<(string Project, string Xml)> Projects() =>
        Directory
            .EnumerateFiles(Checkout.PathOf("src"), "*.csproj", SearchOption.AllDirectories)
            .Select(p => (Path.GetFileNameWithoutExtension(p), File.ReadAllText(p)))
            .OrderBy(p => p.Item1, StringComparer.Ordinal);

    private static IEnumerable<string> Includes(XDocument document, string element) =>
        document.Descendants(element).Select(e => (string?)e.Attribute("Include")).OfType<string>();
}

public class ProjectDependencyTests
{
    [Fact]
    public void Projects_have_only_the_references_that_the_design_allows() =>
        Violations.AssertNone(ProjectDependencies.Check(ProjectDependencies.Projects()));

    [Fact]
    public void A_reference_from_the_protocols_to_storage_is_reported()
    {
        var violation = Assert.Single(
            ProjectDependencies.Check([
                (
                    "Quorate.Protocols",
                    """
                    <Project><ItemGroup><ProjectReference Include="../Quorate.Kernel/Quorate.Kernel.csproj" />
                    <ProjectReference Include="..\Quorate.Storage\Quorate.Storage.csproj" /></ItemGroup></Project>
                    """
                ),
            ])
        );
        Assert.Equal("Quorate.Protocols: may not reference Quorate.Storage", violation.ToString());
    }

    [Fact]
    public void A_package_in_the_kernel_is_reported() =>
        Assert.Single(
            ProjectDependencies.Check([
                ("Quorate.Kernel", """<Project><ItemGroup><PackageReference Include="Newtonsoft.Json" /></ItemGroup></Project>"""),
            ])
        );

    [Fact]
    public void A_project_that_the_design_does_not_list_is_reported() =>
        Assert.Single(ProjectDependencies.Check([("Quorate.Utilities", "<Project />")]));
}
