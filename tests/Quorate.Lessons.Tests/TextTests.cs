using System.Text.RegularExpressions;

namespace Quorate.Lessons.Tests;

/// <summary>Checks the catalog of the page's texts against the code that uses it.</summary>
public sealed class TextTests
{
    [Fact]
    public void Each_text_has_both_languages_with_the_same_placeholders() => Assert.All(Catalog.Texts.Values, static pair =>
        {
            Assert.Equal(2, pair.Count(static text => text.Length > 0));
            Assert.Equal(Find(pair[0], @"(\{\d\})").Order(), Find(pair[1], @"(\{\d\})").Order());
        });

    [Fact]
    public void Each_key_in_the_code_has_a_text()
    {
        string[] keys =
        [
            .. Find(Sources("*.js"), @"\b(?:t|new ShownError)\('([\w.]+)'"),
            .. Find(Sources("*.cs"), @"new ScriptException\(""(\w+)""").Select(static key => "error." + key),
            .. Find(Sources("*.cs"), @"Report\(""(\w+)""").Select(static key => "event." + key),
            .. Curriculum.Lessons.SelectMany(static l => new[] { $"topic.{l.Topic}", $"topic.{l.Topic}.about", $"topic.{l.Topic}.terms" }),
            .. LessonPlayer.Protocols.SelectMany(static p =>
                p.Invariants.Select(static name => "invariant." + name)
                    .Concat(p.Bugs.Select(static name => "bug." + name))
                    .Concat(p.Variants.Select(static name => "variant." + name))
                    .Append("protocol." + p.Name)
            ),
        ];
        Assert.Contains("error.steps", keys);
        Assert.DoesNotContain(keys, static key => !Catalog.Texts.ContainsKey(key));
    }

    [Fact]
    public void Each_described_rule_and_invariant_exists()
    {
        string keys = string.Join('\n', Catalog.Texts.Keys);
        string own = Sources("*.cs");
        Assert.All(Find(keys, @"(?m)^(?:rule|refusal)\.(\w+)"), rule =>
            Assert.True(Enum.TryParse<Rule>(rule, out _) || own.Contains($"rule.{rule}\""), rule)
        );
        string checks = Sources("*Invariants.cs", "src") + Sources("DecidedLog.cs") + Sources("AccountStore.cs");
        Assert.All(Find(keys, @"(?m)^invariant\.(.+)"), name => Assert.Contains($"\"{name}\"", checks));
    }

    [Fact]
    public void The_scripts_of_the_page_name_no_protocol()
    {
        string scripts = Sources("*.js");
        Assert.Contains("Transport", scripts);
        Assert.Empty(Find(scripts, @"(?i)\b(raft|paxos|zab|pbft|totem|swim|ballot|quorum)\b"));
    }

    private static string Sources(string pattern, string folder = "src/Tools/Quorate.Lessons") =>
        string.Join('\n', Directory.GetFiles(Checkout.PathOf(folder), pattern, SearchOption.AllDirectories).Select(File.ReadAllText));

    private static IEnumerable<string> Find(string text, string pattern) =>
        Regex.Matches(text, pattern).Select(static m => m.Groups[1].Value).Distinct();
}
