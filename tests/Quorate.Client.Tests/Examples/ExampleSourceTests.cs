using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Quorate.Client.Tests.Examples;

/// <summary>
/// Checks that the examples in this folder equal those of the manual. An example appears in a test between the comments <c>printed</c> and
/// <c>/printed</c>. These tests check the results of some examples; Quorate.Docs.Tests compiles and runs all of them.
/// </summary>
/// <c>printed</c> and <c>/printed</c>, line by line as on its page. These tests check what the examples do; Quorate.Docs.Tests runs
/// all of them.
/// </summary>
public partial class ExampleSourceTests
{
    private static string Here([CallerFilePath] string file = "") => Path.GetDirectoryName(file)!;

    private static IEnumerable<string> Pages()
    {
        string docs = Checkout.PathOf("docs");
        return Directory.GetFiles(Path.Combine(docs, "primitives"), "*.md").Append(Path.Combine(docs, "client.md"));
    }

    /// <summary>Removes the using directives and the cluster's addresses, which only a page has.</summary>
    private static string Normalize(IEnumerable<string> lines) =>
        Addresses()
            .Replace(
                string.Join(
                        '\n',
                        lines.Select(line => line.Trim()).Where(line => !line.StartsWith("using Quorate", StringComparison.Ordinal))
                    )
                    .Trim(),
                "Create(member.Address)"
            );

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

    [GeneratedRegex("""Create\("[^"]*"\)""")]
    private static partial Regex Addresses();
}
