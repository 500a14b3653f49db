using System.Net.Http;
using Quorate.Cli.Operate;

namespace Quorate.Cli.Tests.Http;

/// <summary>What members tell of each other, and who may ask for changes.</summary>
public class StatusTests
{
    [Fact]
    public async Task Every_member_knows_of_all_and_one_that_was_removed_says_so()
    {
        await using var members = new MembersInProcess(3);
        await members.StartAsync();
        for (int i = 0; i < 3; i++)
        {
            var status = await members.WaitForAsync(i, s => s.Members.All(m => m is { Applied: > 0, FreeBytes: > 0, Connections: 0 }));
            Assert.Equal(("ok", 1, 2, 5), (status.Level, status.MayFail, status.VotersNeeded, status.Nodes));
            Assert.Null(StatusText.Hint(status));
        }
        int leader = (await members.WaitForAsync(0, s => s.Leader > 0)).Leader,
            gone = leader % 3;
        await members.All[leader - 1].RemoveAsync((byte)(gone + 1));
        var removed = await members.WaitForAsync(gone, s => s.Role == "removed");
        Assert.Equal(("error", "this member was removed from the cluster: stop it, or add it again"), (removed.Level, removed.Summary));
        Assert.Equal(2, (await members.WaitForAsync(leader - 1, s => s.Members.Count == 2)).VotersNeeded);
    }

    /// <summary>The port of `quorate serve` is the operators' own: their programs change the cluster there.</summary>
    [Fact]
    public async Task A_browser_s_page_changes_nothing_and_a_program_does()
    {
        await using var members = new MembersInProcess(1);
        members.All[0].Options.HttpChanges = "anyone";
        await members.StartAsync();
        await members.AnswerAsync(0);
        using var client = new HttpClient();
        async Task<int> PostAsync(string host, params (string Name, string Value)[] headers)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{members.HttpOf(0)}/api/members/remove?id=1");
            request.Headers.Host = host;
            foreach (var (name, value) in headers)
                request.Headers.TryAddWithoutValidation(name, value);
            return (int)(await client.SendAsync(request)).StatusCode;
        }

        const int asked = 409,
            kept = 403; // asked: the member refuses, because it is the last one
        string own = members.HttpOf(0);
        Assert.Equal(asked, await PostAsync(own));
        Assert.Equal(asked, await PostAsync("quorate.internal:8080"));
        Assert.Equal(kept, await PostAsync(own, ("Origin", "https://example.com")));
        Assert.Equal(kept, await PostAsync(own, ("Origin", "null")));
        Assert.Equal(kept, await PostAsync(own, ("Sec-Fetch-Site", "same-site")));
        Assert.Equal(asked, await PostAsync(own, ("Origin", "http://" + own), ("Sec-Fetch-Site", "same-origin")));
        // The other site's own name was made to lead here.
        Assert.Equal(kept, await PostAsync("example.com", ("Origin", "http://example.com"), ("Sec-Fetch-Site", "same-origin")));
    }
}
