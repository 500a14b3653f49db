using System.Globalization;
using System.Reflection;

namespace Quorate.Simulation.Planted;

/// <summary>Loads the planted bugs from catalogue.txt.</summary>
internal static class PlantedBugCatalog
{
    /// <summary>Returns a simulation that a row can name.</summary>
    private static SimOptions? FindSimulation(string name) =>
        name switch
        {
            "core" => new(),
            "varied" => new() { Varied = true },
            "backup" => new() { Protocol = "primary-backup" },
            "served" => new() { World = WorldKind.Served },
            "typed" => new() { World = WorldKind.Typed, FaultMicros = 8_000_000 },
            "queues" => new() { World = WorldKind.Queues, FaultMicros = 6_000_000 },
            "groups" => new() { World = WorldKind.Groups, FaultMicros = 6_000_000 },
            "keys" => new() { World = WorldKind.Keys, FaultMicros = 6_000_000 },
            "cas" => new() { World = WorldKind.Cas, FaultMicros = 2_000_000 },
            "gossip" => new() { World = WorldKind.Convergent },
            "tree" => new() { World = WorldKind.Tree },
            "pbft" => new() { World = WorldKind.Pbft },
            "swim" => new() { World = WorldKind.Swim },
            "2pc" => new() { World = WorldKind.Commit, Protocol = "2pc" },
            "3pc" => new() { World = WorldKind.Commit, Protocol = "3pc" },
            "fleet" => new() { World = WorldKind.Fleet },
            _ => null,
        };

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
        if (FindSimulation(words[0]) is { } options)
            return words.Length > 3
                ? new(DetectionTool.Seeds, $"{words[0]} with {words[3]}", Number(1), Number(2))
                {
                    Options = options with { Protocol = words[3] },
                }
                : new(DetectionTool.Seeds, words[0], Number(1), Number(2)) { Options = options };
        return words[0] switch
        {
            "play" => new DetectionMethod(DetectionTool.Play, words[1], 0, 0),
            "explorer" => new DetectionMethod(DetectionTool.Explorer, "explorer", Number(1), Number(2)),
            _ => new DetectionMethod(DetectionTool.Story, text, 0, 0),
        };
    }

    internal static string Text(string name)
    {
        using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream("planted/" + name)
            ?? throw new FileNotFoundException(name);
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
