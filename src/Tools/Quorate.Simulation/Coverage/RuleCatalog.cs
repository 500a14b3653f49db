using System.Reflection;

namespace Quorate.Simulation.Coverage;

/// <summary>A numbered rule: its identifier in the code, its section, its number in that section, and its description.</summary>
internal sealed record NumberedRule(Rule Rule, string Section, int Number, string Text);

/// <summary>Loads the rules tracked for coverage from rules.txt. The protocol pages list them under the same numbers.</summary>
internal static class RuleCatalog
{
    public static IReadOnlyList<NumberedRule> All { get; } = Read();

    private static List<NumberedRule> Read()
    {
        using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream("coverage/rules.txt")
            ?? throw new FileNotFoundException("rules.txt");
        using var reader = new StreamReader(stream);
        var rules = new List<NumberedRule>();
        string section = "";
        int number = 0;
        while (reader.ReadLine() is { } line)
        {
            if (line.StartsWith("//", StringComparison.Ordinal) || line.Length == 0)
                continue;
            if (line[0] == '#')
            {
                (section, number) = (line[1..].Trim(), 0);
                continue;
            }
            string[] cells = line.Split(" | ");
            rules.Add(new NumberedRule(Enum.Parse<Rule>(cells[0]), section, ++number, cells[1]));
        }
        return rules;
    }
}
