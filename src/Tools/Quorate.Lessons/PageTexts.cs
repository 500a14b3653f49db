using System.Text.Json;

namespace Quorate.Lessons;

/// <summary>Loads the strings of the page from the files in the folder Texts.</summary>
internal static class PageTexts
{
    private const string Folder = "texts/";

    /// <summary>Gets the English and the Chinese string for each key. A key may be in only one file.</summary>
    public static IReadOnlyDictionary<string, string[]> All { get; } =
        Resources
            .NamesIn(Folder)
            .SelectMany(static file => JsonSerializer.Deserialize<JsonElement>(Resources.ReadText(Folder + file)).EnumerateObject())
            .ToDictionary(static text => text.Name, static text => text.Value.Deserialize<string[]>()!);
}
