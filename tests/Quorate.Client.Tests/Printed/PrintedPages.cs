using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Quorate.Client.Tests.Printed;

/// <summary>
/// The examples of the pages for users, and the tests of this folder that run them. An example stands in a test between two comments,
/// <c>printed</c> and <c>/printed</c>, line by line as on its page. These tests check what the examples do; Quorate.Docs.Tests runs
/// all of them.
/// </summary>
public partial class PrintedPages
{
    private static string Here([CallerFilePath] string file = "") => Path.GetDirectoryName(file)!;

    private static IEnumerable<string> Pages()
    {
        string docs = Path.Combine(Here(), "../../../docs");
        return Directory.GetFiles(Path.Combine(docs, "primitives"), "*.md").Append(Path.Combine(docs, "client.md"));
    }

    /// <summary>Without what only a page needs: the namespace, and the cluster's addresses.</summary>
    private static string Plain(IEnumerable<string> lines) =>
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
                Assert.True(to > from, $"{file}:{from}: nothing ends it");
                found.Add(Plain(lines[from..to]));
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
