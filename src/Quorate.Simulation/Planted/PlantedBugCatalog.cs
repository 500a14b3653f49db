using System.Globalization;
using System.Reflection;
using System.Text;

namespace Quorate.Simulation.Planted;

/// <summary>Loads the planted bugs from catalogue.txt and generates docs/internals/evidence/mutants.md.</summary>
internal static class PlantedBugCatalog
{
    /// <summary>All planted bugs, in file order.</summary>
    public static IReadOnlyList<PlantedBug> All { get; } = Parse(Text("catalogue.txt"));

    public static PlantedBug? Find(string name) =>
        All.FirstOrDefault(bug => string.Equals(bug.Name, name, StringComparison.OrdinalIgnoreCase));

    public static IReadOnlyList<PlantedBug> Parse(string text)
    {
        var bugs = new List<PlantedBug>();
        string section = "";
        foreach (string line in text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.StartsWith("//", StringComparison.Ordinal))
                continue;
            if (line[0] == '#')
            {
                section = line[1..].Trim();
                continue;
            }
            string[] cells = line.Split(" | ", StringSplitOptions.TrimEntries);
            if (cells.Length != 5)
                throw new FormatException($"a row of catalogue.txt must have five cells: {line}");
            var methods = Array.ConvertAll(cells[4].Split(';', StringSplitOptions.TrimEntries), ParseMethod);
            bugs.Add(new PlantedBug(cells[0], section, cells[1], cells[2], cells[3], methods));
        }
        return bugs;
    }

    private static DetectionMethod ParseMethod(string text)
    {
        string[] words = text.Split(' ');
        int Number(int at) => words.Length > at ? int.Parse(words[at], CultureInfo.InvariantCulture) : 0;
        return words[0] switch
        {
            "core" => new DetectionMethod(DetectionTool.Core, "", Number(1), Number(2)),
            "varied" => new DetectionMethod(DetectionTool.Varied, words[3], Number(1), Number(2)),
            "served" => new DetectionMethod(DetectionTool.Served, "", Number(1), Number(2)),
            "typed" => new DetectionMethod(DetectionTool.Typed, words.Length > 3 ? words[3] : "", Number(1), Number(2)),
            "queues" => new DetectionMethod(DetectionTool.Queues, "", Number(1), Number(2)),
            "groups" => new DetectionMethod(DetectionTool.Groups, "", Number(1), Number(2)),
            "keys" => new DetectionMethod(DetectionTool.Keys, "", Number(1), Number(2)),
            "cas" => new DetectionMethod(DetectionTool.Cas, "", Number(1), Number(2)),
            "gossip" => new DetectionMethod(DetectionTool.Convergent, "", Number(1), Number(2)),
            "tree" => new DetectionMethod(DetectionTool.Tree, "", Number(1), Number(2)),
            "pbft" => new DetectionMethod(DetectionTool.Pbft, "", Number(1), Number(2)),
            "swim" => new DetectionMethod(DetectionTool.Swim, "", Number(1), Number(2)),
            "2pc" or "3pc" => new DetectionMethod(DetectionTool.Commit, words[0], Number(1), Number(2)),
            "backup" => new DetectionMethod(DetectionTool.Backup, "", Number(1), Number(2)),
            "play" => new DetectionMethod(DetectionTool.Play, words[1], 0, 0),
            "explorer" => new DetectionMethod(DetectionTool.Explorer, "", Number(1), Number(2)),
            _ => new DetectionMethod(DetectionTool.Story, text, 0, 0),
        };
    }

    /// <summary>Generates the tables of docs/internals/evidence/mutants.md.</summary>
    public static string Table()
    {
        var page = new StringBuilder();
        string section = "";
        foreach (var bug in All)
        {
            if (bug.Section != section)
            {
                section = bug.Section;
                page.Append(CultureInfo.InvariantCulture, $"\n### {section}\n\n")
                    .Append("| planted bug | violated rule | origin | what fails | caught by |\n")
                    .Append("|---|---|---|---|---|\n");
            }
            page.Append(
                CultureInfo.InvariantCulture,
                $"| {bug.Name} | {bug.Rule} | {bug.Origin} | {bug.Promise} | {string.Join("; ", bug.Methods.Select(Describe))} |\n"
            );
        }
        return page.ToString();
    }

    private static string Describe(DetectionMethod method) =>
        method.Tool == DetectionTool.Play ? $"scenario `{method.Name}`" : method.ToString();

    internal static string Text(string name)
    {
        using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream("planted/" + name)
            ?? throw new FileNotFoundException(name);
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
