namespace Quorate.Release.Tests.Contracts;

/// <summary>Pins the public types, because every later release must keep them. QUORATE_REWRITE=1 updates the list.</summary>
public class PublicTypesTests
{
    [Fact]
    public void Only_the_listed_types_are_public()
    {
        string list = Path.Combine(Recorded.ProjectFolder, "Contracts", "public-types.txt");
        string[] found = [.. PublicContractTests.PublicTypes().Select(t => t.FullName!).Order(StringComparer.Ordinal)];
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllLines(list, found);
        string[] listed = File.ReadAllLines(list);
        string added = string.Join(", ", found.Except(listed)),
            removed = string.Join(", ", listed.Except(found));
        bool same = found.SequenceEqual(listed);
        Assert.True(
            same,
            $"Make these types internal, or list them if users need them: {added}. These listed types are missing: {removed}"
        );
    }
}
