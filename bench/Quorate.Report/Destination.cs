using System.Text.RegularExpressions;

namespace Quorate.Report;

/// <summary>Chooses where a run writes. Only a complete run without failures changes the published page and the README.</summary>
internal sealed partial class Destination(string repository, string draft, bool publishes)
{
    private const string Published = "docs/reference/benchmarks.md";

    public Page Page { get; } = new(draft);

    private string Readme => Path.Combine(repository, "README.md");

    /// <summary>Checks the destination before anything is measured.</summary>
    public static async Task<Destination> ChooseAsync(string repository, string? output, bool isComplete, CancellationToken cancelled)
    {
        string published = Path.GetFullPath(Published, repository);
        string file = Path.GetFullPath(output ?? (isComplete ? published : Path.Combine(repository, "artifacts/benchmarks.md")));
        if (Path.GetExtension(file) != ".md")
            throw new CommandException($"--output: {file} must end with .md");
        bool publishes = await ResolveAsync(file) == await ResolveAsync(published);
        if (publishes && !isComplete)
            throw new CommandException($"--output: a partial or smoke run cannot replace {Published}; choose another file");

        // This draft has its own directory, so that repeating a failed section with --only does not overwrite it.
        if (publishes)
            file = Path.GetFullPath("artifacts/complete/benchmarks.md", repository);
        var destination = new Destination(repository, file, publishes);
        if (publishes && !HeadlineRows().IsMatch(File.ReadAllText(destination.Readme)))
            throw new CommandException("cannot update README.md: it has no table with the header `| | ZooKeeper | Quorate |`");
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        return destination;

        Task<string> ResolveAsync(string path) => Shell.OutputAsync(["realpath", "-m", path], cancelled);
    }

    /// <summary>Writes the results and returns the path of the page. If a section failed, it writes only the draft and throws.</summary>
    public string Finish(IReadOnlyList<string> failed)
    {
        Page.Save();
        if (failed.Count > 0)
            throw new CommandException($"failed sections: {string.Join(',', failed)}; the other results are in {draft}", 1);
        if (!publishes)
            return draft;
        string published = Path.GetFullPath(Published, repository);
        Page.SaveAs(published);
        File.WriteAllText(Readme, HeadlineRows().Replace(File.ReadAllText(Readme), _ => string.Join('\n', Page.Headlines) + "\n"));
        return published;
    }

    [GeneratedRegex(@"(?<=\| \| ZooKeeper \| Quorate \|\n.*\n)(\|.*\n)+")]
    private static partial Regex HeadlineRows();
}
