namespace Quorate.Lessons.Runs;

/// <summary>The first line of a script, such as <c>zab 5 variant=auth down=n4,n5 seed=2 bug=ZabLeadsFromBehind</c>.</summary>
internal sealed record ScriptHeader(ProtocolKind Protocol, int Members)
{
    public string? Variant { get; private init; }
    public string? Bug { get; private init; }

    /// <summary>Gets the participants that do not start with the run, or null.</summary>
    public string? Down { get; private init; }

    /// <summary>Gets whether the run draws a client of the members.</summary>
    public bool HasClient { get; init; }

    public int Seed { get; private init; } = 1;

    public static ScriptHeader Parse(string line, IEnumerable<ProtocolKind> protocols)
    {
        var words = new Words(line);
        string name = words.Next();
        var protocol = protocols.FirstOrDefault(p => p.Name == name) ?? throw new ScriptException("protocol", name);
        var header = new ScriptHeader(protocol, words.Number(protocol.MinMembers, protocol.MaxMembers));
        while (!words.AtEnd)
        {
            string option = words.Next();
            header = option.Split('=') switch
            {
                ["variant", var variant] when protocol.Variants.Contains(variant) => header with { Variant = variant },
                ["bug", var bug] when protocol.Bugs.Contains(bug) => header with { Bug = bug },
                ["down", var down] when protocol.IsInteractive => header with { Down = down },
                ["client"] when protocol.OffersClient => header with { HasClient = true },
                ["seed", var seed] => header with { Seed = Words.NumberOf(seed, 0, 1_000_000) },
                _ => throw new ScriptException("option", option, name),
            };
        }
        return header;
    }
}
