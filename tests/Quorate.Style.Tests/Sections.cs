using System.Text.RegularExpressions;

namespace Quorate.Style;

/// <summary>
/// Indexes the numbered sections of the pages in docs/, as comments cite them: "storage.md §2.4", "pbft.md §17 H4", "raft.md, bug 16".
/// </summary>
public sealed partial class Sections
{
    /// <summary>Comments call the first page of the design by this name.</summary>
    public const string Design = "DESIGN";

    private readonly Dictionary<string, HashSet<string>> _places = new(StringComparer.OrdinalIgnoreCase);

    public static Sections ReadAll()
    {
        var sections = new Sections();
        foreach (var page in Files.Find("docs", ".md"))
        {
            string name = page.Name == "docs/internals/design/README.md" ? Design : Path.GetFileName(page.Name);
            if (page.IsIn("docs/internals/design/") || page.IsIn("docs/internals/protocols/"))
                sections.Add(name, page.Text);
        }
        return sections;
    }

    /// <summary>Returns whether the page exists and has numbered sections.</summary>
    public bool Knows(string page) => _places.ContainsKey(page);

    /// <summary>Returns whether the page has the section "2.4", the label "H4" in the section "17", or the numbered row "bug 16".</summary>
    public bool Has(string page, string section, string label = "") =>
        _places.TryGetValue(page, out var places) && places.Contains(Key(section, label));

    public void Add(string page, string text)
    {
        var places = new HashSet<string>(StringComparer.Ordinal);
        string section = "",
            rows = "";
        foreach (string line in text.Split('\n'))
        {
            if (Heading().Match(line) is { Success: true } heading)
            {
                section = heading.Groups["section"].Value;
                places.Add(Key(section, ""));
                Label(places, section, heading.Groups["label"].Value);
            }
            else if (line.StartsWith('#'))
                section = "";
            if (Marked().Match(line) is { Success: true } marked)
                foreach (Capture label in marked.Groups["label"].Captures)
                    Label(places, section, label.Value);
            if (!line.StartsWith('|'))
                rows = "";
            else if (line.StartsWith("| bug |", StringComparison.Ordinal))
                rows = "bug ";
            else if (line.StartsWith("| race |", StringComparison.Ordinal))
                rows = "race ";
            if (rows.Length > 0 && Row().Match(line) is { Success: true } row)
                foreach (Capture number in row.Groups["number"].Captures)
                    places.Add(Key("", rows + number.Value));
        }
        if (places.Count > 0)
            _places[page] = places;
    }

    /// <summary>"§17 H4" is found whether H4 has a heading of its own or is in a list of §17 or of a section below it.</summary>
    private static void Label(HashSet<string> places, string section, string label)
    {
        if (label.Length == 0)
            return;
        for (string at = section; at.Length > 0; at = at[..Math.Max(0, at.LastIndexOf('.'))])
            places.Add(Key(at, label));
    }

    private static string Key(string section, string label) => section + " " + label;

    [GeneratedRegex(@"^#{1,6} §(?<section>\d+(?:\.\d+)*)(?: (?<label>[A-Z]\d+'?))?(?= |$)")]
    private static partial Regex Heading();

    [GeneratedRegex(@"^(?:- \*\*(?<label>[A-Z]\d+'?)\*\*|\| (?<label>[A-Z]\d+'?)(?:, (?<label>[A-Z]\d+'?))* \|)")]
    private static partial Regex Marked();

    [GeneratedRegex(@"^\| (?<number>\d+[a-z]?'?)(?:, (?<number>\d+[a-z]?'?))* \|")]
    private static partial Regex Row();
}
