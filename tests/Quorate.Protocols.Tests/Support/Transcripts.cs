namespace Quorate.Protocols.Tests.Support;

/// <summary>Runs the transcripts in one protocol's Scenarios folder.</summary>
internal sealed class Transcripts(string protocol, Func<string, string> run)
{
    private readonly string _folder = Path.Combine(ProjectFolder(), protocol, "Scenarios");

    public TheoryData<string> Names =>
        new(Directory.GetFiles(_folder, "*.txt").Select(file => Path.GetFileNameWithoutExtension(file)).Order(StringComparer.Ordinal));

    /// <summary>Runs a transcript and compares the output with the file. With QUORATE_REWRITE=1, it updates the file instead.</summary>
    public void AssertUnchanged(string name)
    {
        string recorded = File.ReadAllText(PathOf(name));
        string actual = run(recorded);
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllText(PathOf(name), actual);
        else
            Assert.Equal(recorded, actual);
        Assert.DoesNotContain("BROKEN", actual, StringComparison.Ordinal);
    }

    /// <summary>Runs a transcript and fails only if an invariant or an expectation is violated. Other differences are ignored.</summary>
    public void AssertHolds(string name)
    {
        string actual = run(File.ReadAllText(PathOf(name)));
        int violation = actual.IndexOf("BROKEN: ", StringComparison.Ordinal);
        if (violation >= 0)
            Assert.Fail(actual[violation..].Split('\n')[0]);
    }

    private static string ProjectFolder([System.Runtime.CompilerServices.CallerFilePath] string thisFile = "") =>
        Path.GetDirectoryName(Path.GetDirectoryName(thisFile))!;

    private string PathOf(string name) => Path.Combine(_folder, name + ".txt");
}
