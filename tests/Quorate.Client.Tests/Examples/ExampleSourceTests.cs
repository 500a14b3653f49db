using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Quorate.Client.Tests.Examples;

/// <summary>
/// Checks that the examples in this folder equal those of the manual. An example appears in a test between the comments <c>printed</c> and
/// <c>/printed</c>. These tests check the results of some examples; Quorate.Docs.Tests compiles and runs all of them.
/// </summary>
public partial class ExampleSourceTests
{
    private static string Here([CallerFilePath] string file = "") => Path.GetDirectoryName(file)!;

    private static IEnumerable<string> Pages()
    {
        string docs = Checkout.PathOf("docs/build");
        return Directory.GetFiles(Path.Combine(docs, "primitives"), "*.md").Append(Path.Combine(docs, "client.md"));
    }

    /// <summary>Removes what only a page has (using directives and addresses), and the layout, which the formatter changes in a test.</summary>
    internal static string Normalize(IEnumerable<string> lines)
    {
        string code = string.Concat(lines.Where(line => !line.TrimStart().StartsWith("using Quorate", StringComparison.Ordinal)));
        return Addresses().Replace(Layout().Replace(code, ""), "Create(member.Address");
    }

    private static SortedSet<string> Between(IEnumerable<string> files, string begin, string end)
    {
        var found = new SortedSet<string>(StringComparer.Ordinal);
        foreach (string file in files)
        {
            string[] lines = File.ReadAllLines(file);
            for (int from = 0; (from = Array.FindIndex(lines, from, line => line.Trim() == begin)) >= 0; )
            {
                int to = Array.FindIndex(lines, ++from, line => line.Trim() == end);
                Assert.True(to > from, $"{file}:{from}: the example has no end marker");
                found.Add(Normalize(lines[from..to]));
            }
        }
        return found;
    }

    [Fact]
    public void The_examples_in_these_tests_are_those_of_the_pages()
    {
        var run = Between(Directory.GetFiles(Here(), "*.cs"), "// printed", "// /printed");
        Assert.Subset(Between(Pages(), "```csharp", "```"), run);
        Assert.True(run.Count > 10);
    }

    [GeneratedRegex("""Create\("[^"]*"(?=[,)])""")]
    private static partial Regex Addresses();

    /// <summary>Matches white space and trailing commas.</summary>
    [GeneratedRegex(@"\s+|,(?=\s*[}\]])")]
    private static partial Regex Layout();
}
