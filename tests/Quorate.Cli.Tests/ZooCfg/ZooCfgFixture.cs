using System.Text.RegularExpressions;
using Quorate.Cli.Serve;

namespace Quorate.Cli.Tests.ZooCfg;

/// <summary>Writes ZooKeeper configurations to a temporary directory and loads them. In all texts, ~ stands for that directory.</summary>
public abstract partial class ZooCfgFixture : IDisposable
{
    private protected const string Basic = "dataDir=~/d\nclientPort=2181\n";
    private protected const string Three = "server.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n";
    private readonly TemporaryDirectory _directory = new();

    private protected Dictionary<string, string> Variables { get; } = [];

    public void Dispose()
    {
        _directory.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static void AssertRefused(string text, LoadedSettings loaded) =>
        Assert.Contains(text, string.Join('\n', loaded.Problems), StringComparison.Ordinal);

    private protected static void AssertWarns(string text, LoadedSettings loaded) =>
        Assert.Single(loaded.Valid().Notices, n => n.Level == Severity.Warning && n.Text.Contains(text, StringComparison.Ordinal));

    /// <summary>Checks settings that are written as NAME=VALUE, with spaces between them.</summary>
    private protected void AssertSettings(string expected, QuorateOptions options) =>
        Assert.All(expected.Split(' '), pair =>
            Assert.Equal(Expand(pair), $"{pair.Split('=')[0]}={Settings.Find(pair.Split('=')[0])!.Get(options)}")
        );

    private protected string Expand(string text) => text.Replace("~", _directory.Path, StringComparison.Ordinal);

    private protected string Write(string name, string text)
    {
        string path = Path.Join(_directory.Path, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, Expand(text));
        return path;
    }

    private protected LoadedSettings Load(string text, params string[] sets) => LoadFile(Write("zoo.cfg", text), sets);

    private protected LoadedSettings LoadFile(string? path, params string[] sets) =>
        ServeSettings.Load(null, Variables.Select(v => KeyValuePair.Create(v.Key, Expand(v.Value))), sets.Select(Expand), [], path);

    /// <summary>Copies a sample with absolute paths, and returns the path of its zoo.cfg.</summary>
    private protected string Sample(string number)
    {
        string samples = Checkout.PathOf("tests/Quorate.Cli.Tests/ZooCfg/Samples");
        foreach (string path in Directory.GetFiles(samples, "*", SearchOption.AllDirectories))
        {
            string name = Path.GetRelativePath(samples, path);
            if (name.StartsWith(number, StringComparison.Ordinal))
                Write(name == number + ".env" ? "java.env" : name, RelativePath().Replace(File.ReadAllText(path), "$0~/"));
        }
        return Expand($"~/{number}.cfg");
    }

    [GeneratedRegex(@"(Dir|File|location|config)=(?=\d)")]
    private static partial Regex RelativePath();
}
