using System.Globalization;
using System.Security.Authentication;
using System.Text.RegularExpressions;

namespace Quorate.Hosting;

/// <summary>One rule of <c>auth_to_local</c>: <c>DEFAULT</c>, or <c>RULE:[COUNT:FORMAT](FILTER)s/FROM/TO/g</c>.</summary>
internal sealed partial class NameRule
{
    private readonly int? _components;
    private readonly string _format;
    private readonly JavaRegex? _filter;
    private readonly Func<string, string>? _substitute;

    private NameRule(Match rule)
    {
        var parts = rule.Groups;
        Text = rule.Value.Trim();
        _format = parts["format"].Value;
        if (parts["count"].Success)
            _components = int.Parse(parts["count"].ValueSpan, CultureInfo.InvariantCulture);
        if (Parameter().Matches(_format).Any(parameter => IndexOf(parameter) > _components))
            throw new FormatException($"its format may use only $0 to ${_components}");
        if (parts["filter"].Success)
            _filter = new JavaRegex(parts["filter"].Value, matchesWhole: true);
        if (parts["from"].Success)
            _substitute = new JavaRegex(parts["from"].Value, matchesWhole: false).Substitution(parts["to"].Value, parts["all"].Success);
    }

    public string Text { get; }

    /// <exception cref="FormatException">A rule is invalid.</exception>
    public static List<NameRule> ParseAll(string text)
    {
        var rules = new List<NameRule>();
        for (var rest = text.AsSpan().TrimStart(); !rest.IsEmpty; rest = rest[rules[^1].Text.Length..].TrimStart())
        {
            try
            {
                var rule = Syntax().Match(text, text.Length - rest.Length, rest.Length);
                rules.Add(rule.Success ? new NameRule(rule) : throw new FormatException(Advice(rest)));
            }
            catch (Exception error) when (error is FormatException or ArgumentException)
            {
                throw new FormatException(
                    $"kerberosNameRules (security.auth_to_local) is invalid at '{rest.TrimEnd()}': {error.Message}",
                    error
                );
            }
        }
        return rules;
    }

    /// <summary>Returns the short name, or null if the rule does not apply.</summary>
    /// <param name="parts">The realm, followed by the components of the name.</param>
    public string? Apply(string[] parts, string defaultRealm)
    {
        if (_components is null)
            return parts[0] == defaultRealm ? parts[1] : null;
        if (_components != parts.Length - 1)
            return null;
        string name = Parameter().Replace(_format, parameter => parts[IndexOf(parameter)]);
        try
        {
            return _filter?.IsMatch(name) == false ? null : _substitute?.Invoke(name) ?? name;
        }
        catch (RegexMatchTimeoutException error)
        {
            throw new AuthenticationException($"{Text} takes too long for '{name}'; simplify its regular expression", error);
        }
    }

    private static int IndexOf(Match parameter) =>
        int.TryParse(parameter.ValueSpan[1..], CultureInfo.InvariantCulture, out int index) ? index : int.MaxValue;

    private static string Advice(ReadOnlySpan<char> rest) =>
        rest.TrimStart('/') is ['L' or 'U', ..]
            ? "the flags /L and /U belong to Hadoop and Kafka, and ZooKeeper rejects them too; remove the flag"
            : "write DEFAULT or RULE:[COUNT:FORMAT](FILTER)s/FROM/TO/, without parentheses inside FILTER, and separate rules with spaces";

    [GeneratedRegex(@"\$[0-9]*")]
    private static partial Regex Parameter();

    [GeneratedRegex(
        @"^DEFAULT|^RULE:\[(?<count>[0-9]{1,4}):(?<format>.*?)\](?:\((?<filter>.*?)\))?(?:s/(?<from>.*?)/(?<to>.*?)/(?<all>g)?)?"
    )]
    private static partial Regex Syntax();
}
