using System.Text.Json;

namespace Quorate.Release.Tests;

/// <summary>Locates the files in Released/, which has a folder for each release.</summary>
internal static class Recorded
{
    public static string ProjectFolder { get; } = Checkout.PathOf("tests/Quorate.Release.Tests");

    /// <summary>Gets the name of the release that the tests record instead of checking it (README.md), or null.</summary>
    public static string? Recording { get; } = Environment.GetEnvironmentVariable("RECORD_RELEASE") is { Length: > 0 } name ? name : null;

    /// <summary>Gets the names of all releases.</summary>
    public static TheoryData<string> Releases => [.. Names()];

    public static string PathOf(string release, string file) => Path.Join(ProjectFolder, "Released", release, file);

    /// <summary>Lists each release with the name, without the extension, of each of its files in a subfolder.</summary>
    public static TheoryData<string, string> Files(string folder, string extension, Func<string, bool>? filter = null)
    {
        var files = new TheoryData<string, string>();
        foreach (string release in Names().Where(release => Directory.Exists(PathOf(release, folder))))
        {
            var paths = Directory.GetFiles(PathOf(release, folder), "*" + extension).Order(StringComparer.Ordinal);
            foreach (string name in paths.Select(path => Path.GetFileName(path)[..^extension.Length]).Where(filter ?? (_ => true)))
                files.Add(release, name);
        }
        return files;
    }

    /// <summary>Keeps only the files of the newest release, except in <c>./test --full</c>.</summary>
    public static TheoryData<string, string> InThisTier(this TheoryData<string, string> files)
    {
        var kept = new TheoryData<string, string>();
        foreach (object[] file in files.Where(static file => Amounts.Full || file[0].Equals(EarlierRelease.Newest.Name)))
            kept.Add((string)file[0], (string)file[1]);
        return kept;
    }

    public static T ReadJson<T>(string release, string file) =>
        JsonSerializer.Deserialize<T>(File.ReadAllText(PathOf(release, file)), JsonSerializerOptions.Web)!;

    private static IEnumerable<string> Names() =>
        Recording is null
            ? Directory.GetDirectories(PathOf("", "")).Select(static folder => Path.GetFileName(folder)).Order(StringComparer.Ordinal)
            : [Recording];
}
