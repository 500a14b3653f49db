using System.Globalization;
using Quorate.Protocols.Quorums;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// The quorum rule as the user specifies it: <c>majority</c>, <c>weights:1=2,2=1,3=1</c>, <c>zones:1=a,2=a,3=b</c> (<c>a*2</c> adds a
/// weight) or <c>flexible:4/3</c> (election and write quorum sizes). It becomes part of the configuration at bootstrap.
/// </summary>
internal sealed class QuorumChoice
{
    private readonly Dictionary<byte, (byte Weight, byte Zone)> _members = [];

    private QuorumChoice(string text, QuorumRule rule)
    {
        Text = text;
        Rule = rule;
    }

    public static QuorumChoice Majority { get; } = new("majority", default);

    public string Text { get; }

    public QuorumRule Rule { get; }

    /// <summary>
    /// Parses a rule. Returns <see langword="null"/> and a reason if it is invalid for these members, or if its quorums might not
    /// intersect.
    /// </summary>
    public static QuorumChoice? Parse(string text, IReadOnlyList<byte> ids, out string reason)
    {
        reason = "";
        if (text == "majority")
            return Majority;
        int colon = text.IndexOf(':', StringComparison.Ordinal);
        string kind = colon < 0 ? text : text[..colon];
        string rest = colon < 0 ? "" : text[(colon + 1)..];
        var choice = kind switch
        {
            "flexible" => ParseSizes(text, rest, out reason),
            "weights" => ParseMembers(text, rest, ids, QuorumKind.Weighted, out reason),
            "zones" => ParseMembers(text, rest, ids, QuorumKind.Zones, out reason),
            _ => null,
        };
        if (choice is null)
        {
            if (reason.Length == 0)
                reason = "it must be 'majority', 'weights:ID=N,...', 'zones:ID=NAME,...' or 'flexible:ELECT/DECIDE'";
            return null;
        }
        if (
            QuorumSystem.Validate(choice.ApplyTo([.. ids.Select(id => new ConfiguredMember(new ReplicaId(id), 0, true, ""))]))
            is not { } refusal
        )
            return choice;
        reason = refusal;
        return null;
    }

    /// <summary>Creates the configuration of these members with this rule and their weights and zones.</summary>
    public ClusterConfiguration ApplyTo(IReadOnlyList<ConfiguredMember> members) =>
        new(
            members.Select(m => _members.TryGetValue(m.Id.Value, out var own) ? m with { Weight = own.Weight, Zone = own.Zone } : m),
            rule: Rule
        );

    private static QuorumChoice? ParseSizes(string text, string rest, out string reason)
    {
        string[] sizes = rest.Split('/');
        reason = "two numbers are needed, as in flexible:4/3";
        return
            sizes.Length == 2
            && byte.TryParse(sizes[0], NumberStyles.None, CultureInfo.InvariantCulture, out byte elect)
            && byte.TryParse(sizes[1], NumberStyles.None, CultureInfo.InvariantCulture, out byte decide)
            ? new QuorumChoice(text, new QuorumRule(QuorumKind.Flexible, elect, decide))
            : null;
    }

    private static QuorumChoice? ParseMembers(string text, string rest, IReadOnlyList<byte> ids, QuorumKind kind, out string reason)
    {
        var choice = new QuorumChoice(text, new QuorumRule(kind));
        var zones = new List<string>();
        foreach (string part in rest.Split(','))
        {
            string[] sides = part.Split('=');
            reason = $"'{part}' must have the form ID={(kind == QuorumKind.Zones ? "ZONE" : "WEIGHT")}, with the id of a listed member";
            if (
                sides.Length != 2
                || !byte.TryParse(sides[0], NumberStyles.None, CultureInfo.InvariantCulture, out byte id)
                || !ids.Contains(id)
                || sides[1].Length == 0
            )
                return null;
            string[] words = kind == QuorumKind.Zones ? sides[1].Split('*') : ["", sides[1]];
            byte weight = 1;
            if (
                words.Length > 2
                || (words.Length == 2 && !byte.TryParse(words[1], NumberStyles.None, CultureInfo.InvariantCulture, out weight))
            )
                return null;
            if (!zones.Contains(words[0]))
                zones.Add(words[0]);
            if (!choice._members.TryAdd(id, (weight, (byte)zones.IndexOf(words[0]))))
                return null;
        }
        reason = kind == QuorumKind.Zones ? "every member needs a zone" : "every member needs a weight";
        return choice._members.Count == ids.Count ? choice : null;
    }
}
