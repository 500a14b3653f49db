namespace Quorate.Cli.Tests.Http;

/// <summary>The page at the root, in a real browser, of real members on real ports.</summary>
[Trait("Tier", "Slow")]
public class PageTests
{
    private const string Summary = "document.getElementById('summary')", Rows = "document.querySelectorAll('#members tr')",
        Unreachable = "document.getElementById('unreachable')";

    [BrowserFact]
    public async Task The_page_tells_the_truth_while_members_go()
    {
        await using var members = new MembersInProcess(3);
        // What a member says of itself is text, whatever it is.
        members.All[1].Http = "127.0.0.1:1/<img src=x onerror=document.title='caught'>";
        foreach (var member in members.All) member.Options.Groups = "orders=2";
        await members.StartAsync();
        var side = await members.AnswerAsync(0);
        await using var browser = await Browser.StartAsync();
        await browser.GoAsync($"http://{members.HttpOf(0)}/");
        await AllIsWellAsync(browser);
        await LooksRightAsync(browser);

        await members.All[2].DisposeAsync();
        await SaysAsync(browser, "warning", "member 3 .*is missing since .*; no further failure can be tolerated");
        Assert.StartsWith("missing", await browser.EvaluateAsync($"{Rows}[2].cells[1].textContent"), StringComparison.Ordinal);

        // Cut off from the others: no leader, and page and command say who is needed.
        await members.All[1].DisposeAsync();
        await SaysAsync(browser, "error", "no leader: 2 of 3 voters must be running; member.* 2 .*and .*3 .*missing since");
        foreach (string[] command in new string[][] { ["members", "remove", "2"], ["transfer-leadership"] })
        {
            var (code, _, error) = Command.Run([.. command, "--http", members.HttpOf(0)]);
            Assert.Equal(1, code);
            Assert.Matches("there is no leader: 1 of 3 is reachable.*member 2 .*member 3 ", error);
        }

        // The member itself is gone: what it said last stays, and is called old.
        await side.DisposeAsync();
        await browser.WaitForAsync($"!{Unreachable}.hidden && document.getElementById('told').className === 'old'");
        string said = await browser.EvaluateAsync(Unreachable + ".textContent");
        Assert.Contains("No response from this member since", said, StringComparison.Ordinal);
    }

    private static Task SaysAsync(Browser browser, string level, string text) =>
        browser.WaitForAsync($"{Summary}.dataset.level === '{level}' && /{text}/.test({Summary}.textContent)");

    private static async Task AllIsWellAsync(Browser browser)
    {
        await SaysAsync(browser, "ok", "^all 3 members are up to date$");
        const string room = "/[0-9] [GMT]B/.test(r.cells[2].textContent)", position = "r.cells[5].textContent !== '?'";
        await browser.WaitForAsync($"{Rows}.length === 3 && [...{Rows}].every(r => {room} && {position})");
        const string group = "document.querySelector('#groups td')?.parentElement.innerText.replace(/\\s+/g, ' ')";
        await browser.WaitForAsync(group + "?.startsWith('orders raft serving 2 2')");
        Assert.Equal("1", await browser.EvaluateAsync($"[...{Rows}].filter(r => r.cells[1].textContent === 'leader').length"));
        await browser.WaitForAsync("document.querySelectorAll('#members a').length >= 1");
        string seen = await browser.EvaluateAsync("document.title + ', images: ' + document.images.length");
        Assert.Equal("Quorate: all 3 members are up to date, images: 0", seen);
    }

    /// <summary>Nothing leaves the window to the side, on a phone neither, and dark is dark.</summary>
    private static async Task LooksRightAsync(Browser browser)
    {
        foreach (int width in new[] { 360, 1200 })
        {
            await browser.ResizeAsync(width, 900);
            Assert.Equal("true", await browser.EvaluateAsync("document.documentElement.scrollWidth <= window.innerWidth"));
        }
        string light = await browser.EvaluateAsync("getComputedStyle(document.body).backgroundColor");
        await browser.PreferAsync("dark");
        Assert.NotEqual(light, await browser.EvaluateAsync("getComputedStyle(document.body).backgroundColor"));
    }
}
