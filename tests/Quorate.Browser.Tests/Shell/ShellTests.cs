using System.Net;

namespace Quorate.Browser.Tests.Shell;

/// <summary>Tests what all views share: navigation, themes, the security policy and reconnection.</summary>
public sealed class ShellTests
{
    private const string Background = "getComputedStyle(document.body).backgroundColor";

    [NeedsFact(Needs.Chromium)]
    public async Task The_keyboard_reaches_the_views_and_the_theme_survives_a_reload()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAsync();
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url());
        await Expect(tab.Link("Overview")).ToHaveAttributeAsync("aria-current", "page");
        await tab.Page.Keyboard.PressAsync("Tab");
        await Expect(tab.Button("Skip to content")).ToBeFocusedAsync();
        foreach (string key in (string[])["Tab", "Tab", "Enter"])
            await tab.Page.Keyboard.PressAsync(key);
        await Expect(tab.Page).ToHaveURLAsync(cluster.Url() + "#/groups");
        await Expect(tab.Main).ToBeFocusedAsync();

        string light = await tab.Page.EvaluateAsync<string>(Background);
        await tab.Field("Theme").SelectOptionAsync("dark");
        await tab.Page.ReloadAsync();
        await Expect(tab.Link("Groups").First).ToHaveAttributeAsync("aria-current", "page");
        Assert.NotEqual(light, await tab.Page.EvaluateAsync<string>(Background));
    }

    [NeedsFact(Needs.Chromium)]
    public async Task The_page_reports_a_lost_member_and_reconnects()
    {
        using var cluster = new TestCluster(1);
        cluster.AddUser("reader", "read=*");
        await cluster.StartAsync();
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url() + "#/%zz");
        await Expect(tab.Main).ToContainTextAsync("Page not found");
        await Expect(tab.Page.GetByRole(AriaRole.Banner)).ToContainTextAsync("Healthy");
        cluster.Kill(1);
        await Expect(tab.Main).ToContainTextAsync("No response from member 1");
        await tab.CheckAppearanceAsync("disconnected");
        cluster.Start(1);
        await Expect(tab.Main).Not.ToContainTextAsync("No response");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task The_browser_refuses_to_turn_text_into_markup_and_to_contact_other_origins()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAsync();
        await using var context = await ConsoleTab.NewContextAsync();
        var page = await context.NewPageAsync();
        await page.GotoAsync(cluster.Url());
        var error = await Assert.ThrowsAsync<PlaywrightException>(() => page.EvaluateAsync("document.body.innerHTML = '<b>'"));
        Assert.Contains("TrustedHTML", error.Message, StringComparison.Ordinal);
        const string reaches = "url => fetch(url + 'health', { mode: 'no-cors' }).then(() => true, () => false)";
        Assert.True(await page.EvaluateAsync<bool>(reaches, cluster.Url()));
        Assert.False(await page.EvaluateAsync<bool>(reaches, cluster.Url().Replace("127.0.0.1", "localhost", StringComparison.Ordinal)));

        using var otherRelease = await cluster.Http.GetAsync(cluster.Url() + "console/0/main.js");
        Assert.True(otherRelease.Headers.CacheControl!.NoStore);
        using var outside = await cluster.Http.GetAsync(cluster.Url() + "console/0/..%2Findex.html");
        Assert.Equal(HttpStatusCode.NotFound, outside.StatusCode);
    }
}
