namespace Quorate.Release.Tests.Offered;

/// <summary>
/// What is public must be kept for ever: only types that users are meant to have are, and this list names them. QUORATE_REWRITE=1 writes
/// it anew.
/// </summary>
public class PublicTypesTests
{
    [Fact]
    public void Only_what_users_are_meant_to_have_is_public()
    {
        string list = Path.Combine(Released.TestsFolder, "Offered", "public-types.txt");
        string[] found = [.. OfferedTests.PublicTypes().Select(t => t.FullName!).Order(StringComparer.Ordinal)];
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllLines(list, found);
        string[] listed = File.ReadAllLines(list);
        string added = string.Join(", ", found.Except(listed)),
            gone = string.Join(", ", listed.Except(found));
        bool same = found.SequenceEqual(listed);
        Assert.True(same, $"make them internal, or list them because users need them: {added}; these are gone: {gone}");
    }
}
