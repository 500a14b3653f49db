using System.Runtime.CompilerServices;

namespace Quorate.Client.Tests.Connected;

/// <summary>
/// Runs the example of the README. It appears here between two markers, line by line as on the page except for the member's address. The
/// folder Examples has the examples of the manual.
/// </summary>
public class ReadmeExampleTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Fact]
    public async Task The_lock_example_of_the_README_works()
    {
        AssertPrinted("README.md", "lock");
        // <lock>
        await using var quorate = QuorateClient.Create(member.Address);
        await quorate
            .GetLock("orders")
            .RunAsync(
                async (grant, cancellationToken) =>
                {
                    // one caller at a time, in all processes; the token is canceled when the lock is lost
                    // </lock>
                    Assert.True(grant.IsHeld);
                    await using var other = member.Connect();
                    Assert.Null(await other.GetLock("orders").TryAcquireAsync(TimeSpan.Zero, cancellationToken));
                }
            );
    }

    private static void AssertPrinted(string page, string mark, [CallerFilePath] string here = "")
    {
        string[] lines = [.. File.ReadAllLines(here).Select(line => line.Trim())];
        int from = Array.IndexOf(lines, $"// <{mark}>") + 1,
            to = Array.IndexOf(lines, $"// </{mark}>");
        string[] printed = [.. File.ReadAllLines(Checkout.PathOf(page)).Select(line => line.Trim())];
        Assert.True(from > 0 && to > from, $"no snippet is marked {mark}");
        string[] snippet =
        [
            .. lines[from..to].Select(line => line.Replace("member.Address", "\"127.0.0.1:2181\"", StringComparison.Ordinal)),
        ];
        int at = Array.IndexOf(printed, snippet[0]);
        Assert.True(at >= 0, $"{page} does not print: {snippet[0]}");
        Assert.Equal(snippet, printed[at..(at + snippet.Length)]);
    }
}
