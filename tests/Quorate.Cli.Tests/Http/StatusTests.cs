using System.Net.Http;
using Quorate.Cli.Operate;

namespace Quorate.Cli.Tests.Http;

/// <summary>Tests what members report about each other, and which callers may request changes.</summary>
public class StatusTests
{
    [Fact]
    public async Task Every_member_reports_all_members_and_a_removed_one_reports_its_removal()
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

    /// <summary>The HTTP port of <c>quorate serve</c> is for operators, whose programs change the cluster through it.</summary>
    [Fact]
    public async Task A_program_can_change_the_cluster_and_a_page_of_another_site_cannot()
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

        const int reached = 409,
            forbidden = 403; // the member refuses to remove the last member
        string own = members.HttpOf(0);
        Assert.Equal(reached, await PostAsync(own));
        Assert.Equal(reached, await PostAsync("quorate.internal:8080"));
        Assert.Equal(forbidden, await PostAsync(own, ("Origin", "https://example.com")));
        Assert.Equal(forbidden, await PostAsync(own, ("Origin", "null")));
        Assert.Equal(forbidden, await PostAsync(own, ("Sec-Fetch-Site", "same-site")));
        Assert.Equal(reached, await PostAsync(own, ("Origin", "http://" + own), ("Sec-Fetch-Site", "same-origin")));
        // DNS rebinding: the other site's name resolves to this member.
        Assert.Equal(forbidden, await PostAsync("example.com", ("Origin", "http://example.com"), ("Sec-Fetch-Site", "same-origin")));
    }
}
