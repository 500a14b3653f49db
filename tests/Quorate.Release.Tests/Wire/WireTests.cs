namespace Quorate.Release.Tests.Wire;

/// <summary>Sends the recorded requests of earlier clients to the current server, which must respond as the earlier server did.</summary>
public class WireTests
{
    public static TheoryData<string, string> Recordings => Recorded.Files("wire", ".wire");

    [Theory, MemberData(nameof(Recordings)), Trait("Tier", "Slow")]
    public async Task The_server_responds_to_the_requests_of_an_earlier_release_as_that_release_did(string release, string name)
    {
        const string groupHeader = "# group: ";
        string path = Recorded.PathOf(release, $"wire/{name}.wire");
        await using var cluster = await EmbeddedCluster.StartAsync();
        foreach (string group in File.ReadLines(path).Where(static line => line.StartsWith(groupHeader)))
            TestedCommand
                .Run(["groups", "create", .. group[groupHeader.Length..].Split(' '), "--servers", cluster.ConnectionString])
                .AssertSuccess();

        using var replay = new Replay(cluster.ConnectionString);
        replay.Run(path);
    }

    [Theory]
    [InlineData("01 ?2 04", "01020304", true)]
    [InlineData("01 ?2 04", "01020305", false)]
    [InlineData("01", "0102", false)]
    [InlineData("0102", "01", false)]
    [InlineData("01 ...", "010203", true)]
    [InlineData("( 07 ... ) 09", "02000000070809", true)]
    [InlineData("( 07 ) 09", "02000000070809", false)]
    [InlineData("$a $a", "01020304050607080102030405060708", true)]
    [InlineData("$a $a", "01020304050607080102030405060709", false)]
    [InlineData("%a %a", "0102030401020304", true)]
    [InlineData("%a %a", "0102030401020305", false)]
    [InlineData("$a ~a", "01020304050607080807060504030201", true)]
    public void A_template_accepts_only_the_differences_that_it_names(string template, string frame, bool matches) =>
        Assert.Equal(matches, new Template(template.Split(' '), []).Matches(Convert.FromHexString(frame)));
}
