using System.Text;

namespace Quorate.Lessons;

/// <summary>Reads the lessons, the page and the source files that are embedded in this assembly.</summary>
internal static class Resources
{
    /// <summary>Returns the sorted names of the files in a folder, without that folder.</summary>
    public static string[] NamesIn(string folder) =>
        [
            .. typeof(Resources)
                .Assembly.GetManifestResourceNames()
                .Where(name => name.StartsWith(folder, StringComparison.Ordinal))
                .Select(name => name[folder.Length..])
                .Order(StringComparer.Ordinal),
        ];

    public static string ReadText(string name)
    {
        using var stream = typeof(Resources).Assembly.GetManifestResourceStream(name)
            ?? throw new InvalidOperationException($"{name} is not embedded; add it to Quorate.Lessons.csproj");
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return reader.ReadToEnd();
    }
}
