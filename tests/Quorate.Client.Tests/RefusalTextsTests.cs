using System.Globalization;
using System.Text.RegularExpressions;

namespace Quorate.Client.Tests;

/// <summary>Checks that the client rewords the replicated texts with which members reject a command.</summary>
public sealed class RefusalTextsTests
{
    /// <summary>Returns the sources of the folders, with concatenated string literals joined.</summary>
    private static string ReadSources(params string[] folders)
    {
        string sources = string.Concat(
                folders
                    .SelectMany(folder => Directory.EnumerateFiles(Checkout.PathOf($"src/{folder}"), "*.cs", SearchOption.AllDirectories))
                    .Select(File.ReadAllText)
            )
            .Replace("\\\"", "\"", StringComparison.Ordinal);
        return Regex.Replace(sources, @"""\s*\+\s*\$?""", "");
    }

    [Fact]
    public void Every_phrase_occurs_in_the_sources()
    {
        string sources = ReadSources("Core/Quorate.Primitives/Groups", "Core/Quorate.Runtime/Groups");
        Assert.All(RefusalTexts.Phrases, entry => Assert.True(sources.Contains(entry.Phrase, StringComparison.Ordinal), entry.Phrase));
    }

    [Theory]
    [InlineData("the rule Z-MARK is broken (at 7)", "the invariant Z-MARK was violated (at 7)")]
    [InlineData("/the rule book/log is damaged", "/the rule book/log is damaged")]
    [InlineData(
        "group \"all others hold it\": there is no such group; \"quorate groups\" lists them",
        "group \"all others hold it\": there is no such group; run \"quorate groups\" to list the groups"
    )]
    public void The_trouble_of_a_group_keeps_names(string trouble, string expected) =>
        Assert.Equal(expected, RefusalTexts.RewordTrouble(trouble));

    [Fact]
    public void Every_phrase_is_replaced_by_its_own_entry() =>
        Assert.All(RefusalTexts.Phrases, entry => Assert.Equal(entry.Replacement, RefusalTexts.RewordTrouble(entry.Phrase)));

    [Fact]
    public void Every_pattern_matches_a_string_literal_in_the_sources()
    {
        string sources = ReadSources(
            "Core/Quorate.Primitives",
            "Core/Quorate.Wire",
            "Core/Quorate.Protocols/PrimaryBackup",
            "Core/Quorate.Runtime/Groups",
            "Quorate/Custom",
            "Core/Quorate.Typed/Gossip"
        );
        Assert.All(RefusalTexts.Table, entry =>
            Assert.True(Regex.IsMatch(sources, $"\"{string.Join(".+", entry.Pattern.Split('*').Select(Regex.Escape))}\""), entry.Pattern)
        );
    }

    [Fact]
    public void Every_pattern_is_reworded_by_its_own_entry() => Assert.All(RefusalTexts.Table, entry =>
        {
            string expected = string.Format(CultureInfo.InvariantCulture, entry.Format, 7, 7, 7);
            Assert.Equal(expected, RefusalTexts.Reword(entry.Pattern.Replace('*', '7')));
        });

    [Theory]
    [InlineData("5 permits never fit into 3", "Cannot acquire 5 permits, because the semaphore has only 3.")]
    [InlineData(
        "Log \"audit\": it cannot take part",
        "Log \"audit\": This kind of primitive cannot be used in a transaction, or the members must be upgraded first."
    )]
    [InlineData(
        "partition 4 is not given to member 2: there is a primary, which has everything",
        "Cannot promote member 2 in partition 4: The partition has a primary, which holds all committed data."
    )]
    public void Names_and_numbers_are_kept(string reason, string expected) => Assert.Equal(expected, RefusalTexts.Reword(reason));

    [Theory]
    [InlineData("")]
    [InlineData("Map \"a\": ")]
    [InlineData("it cannot take part today")]
    [InlineData("the primitive \"cinema\" failed, and nothing changed: InvalidOperationException: seat {0} is taken")]
    public void Unknown_texts_are_unchanged(string reason) => Assert.Equal(reason, RefusalTexts.Reword(reason));
}
