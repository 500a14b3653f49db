using System.Text.RegularExpressions;

namespace Quorate.Browser.Tests.Lessons;

/// <summary>Plays lessons in Chromium (docs/start/lessons.md).</summary>
public sealed class LessonPageTests(LessonServer server) : IClassFixture<LessonServer>
{
    [NeedsFact(Needs.Chromium)]
    public async Task Figure_8_loses_a_write_only_with_the_planted_bug()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address);
        await tab.CheckAppearanceAsync("lessons");
        await tab.Page.GetByText("Figure 8").ClickAsync();
        await ContinueAsync(tab, "Next", 3);
        await tab.Button("Yes, a majority has stored x").ClickAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Status)).ToContainTextAsync("Not quite");
        await ContinueAsync(tab, "Next", 1);
        await Expect(Region(tab, "Narration")).ToContainTextAsync("because the entry is from an earlier term");
        await ContinueAsync(tab, "Next", 3);
        await Expect(Member(tab, "n5")).ToContainTextAsync("Leader");
        await Expect(Region(tab, "Invariants")).Not.ToContainTextAsync("Violated");

        await tab.Page.GetByRole(AriaRole.Checkbox).CheckAsync();
        await Expect(Region(tab, "Narration")).ToContainTextAsync("where x was already decided");
        await Expect(Region(tab, "Invariants")).ToContainTextAsync("What is decided never changes. Violated");
        await Expect(Region(tab, "The same point without the bug")).ToBeVisibleAsync();
        await tab.CheckAppearanceAsync("lesson-figure-8", bothThemes: true);
        await tab.Button("The code").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("private void AdvanceCommitIndex()");
        await AssertRestoresAsync(tab);
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_Chinese_browser_gets_Chinese_and_can_switch()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address + "#lesson=1", locale: "zh-CN");
        await ContinueAsync(tab, "下一段", 5);
        await Expect(Region(tab, "刚才这一步")).ToContainTextAsync("n1 必须提议 B");
        await Expect(tab.Page.Locator("html")).ToHaveAttributeAsync("lang", "zh-CN");
        await tab.CheckAppearanceAsync("lesson-bidders-zh");
        await tab.Field("语言").SelectOptionAsync("en");
        await Expect(Region(tab, "Last step")).ToContainTextAsync("n1 must propose B");
        await tab.Page.ReloadAsync();
        await Expect(Region(tab, "Last step")).ToContainTextAsync("n1 must propose B");
    }

    [NeedsTheory(Needs.Chromium)]
    [InlineData(5, "en-US"), InlineData(11, "zh-CN"), InlineData(19, "zh-CN"), InlineData(22, "en-US"), InlineData(24, "zh-CN")]
    public async Task The_keyboard_plays_a_lesson_to_its_end(int number, string locale)
    {
        await using var tab = await ConsoleTab.OpenAsync($"{server.Address}#lesson={number}", locale);
        await Expect(tab.Page.Locator("h1")).ToBeFocusedAsync();
        var following = tab.Page.Locator(".narration a");
        for (int presses = 0; presses < 20 && await following.CountAsync() == 0; presses++)
        {
            string before = tab.Page.Url;
            await tab.Page.Keyboard.PressAsync("ArrowRight");
            await Expect(tab.Page).Not.ToHaveURLAsync(before);
            Assert.DoesNotMatch(@"@\w|\b(role|did|event|field)\.\w|undefined", await tab.Main.InnerTextAsync());
        }
        await Expect(following).ToHaveAttributeAsync("href", new Regex(@"^#lesson=\d\d-"));
        await Expect(tab.Page.Locator(".take-over")).ToHaveCountAsync(number == 11 ? 0 : 1);
    }

    [NeedsFact(Needs.Chromium)]
    public async Task Play_stops_at_a_question_and_the_reader_can_rewind()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address + "#lesson=23");
        await tab.Button("Play").ClickAsync();
        await Expect(tab.Page.Locator(".question")).ToBeVisibleAsync();
        await Expect(tab.Button("Play")).ToBeVisibleAsync();
        await Expect(Region(tab, "Messages in flight")).ToContainTextAsync("ACK");
        await tab.Button("Step back").ClickAsync();
        await Expect(Region(tab, "Messages in flight")).ToContainTextAsync("PROPOSE");
        await tab.Button("Rewind to the start").ClickAsync();
        await Expect(Member(tab, "n1")).ToContainTextAsync("Follower");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_reader_takes_over_and_a_link_restores_the_run()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address + "#lesson=14");
        await ContinueAsync(tab, "Next", 1);
        await tab.Button("Drop: n1 → n2 AppendEntries 2: x").ClickAsync();
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("Your own run");
        await tab.Button("Duplicate: n1 → n3 AppendEntries 2: x").ClickAsync();
        await Expect(tab.Button("Deliver: n1 → n3 AppendEntries 2: x")).ToHaveCountAsync(2);
        await Expect(tab.Page.Locator(".clock")).ToContainTextAsync("Step 3 of 3");
        await tab.Field("Value").FillAsync("<b>$&");
        await tab.Button("Propose <b>$& at n1").ClickAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("“<b>$&” cannot be proposed");
        await tab.Button("Crash n1").ClickAsync();
        await Expect(Member(tab, "n1")).ToContainTextAsync("Down");
        await Expect(tab.Button("Start n1")).ToBeFocusedAsync();
        await tab.Button("Step back").ClickAsync();
        await tab.Button("Split n1 off").ClickAsync();
        await Expect(Region(tab, "Last step")).ToContainTextAsync("The network separates n1");
        await Expect(Member(tab, "n1")).ToContainTextAsync("Leader");
        await Expect(tab.Page).ToHaveURLAsync(new Regex("split_n1$"));
        await tab.CheckAppearanceAsync("lesson-own-run");
        await AssertRestoresAsync(tab);

        await tab.Button("Play").ClickAsync();
        await Expect(tab.Page).ToHaveURLAsync(new Regex(@"split_n1\.wait_1000"));
        await Expect(tab.Button("Pause")).ToBeVisibleAsync();
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_late_response_does_not_undo_a_navigation()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address + "#lesson=13");
        var request = new TaskCompletionSource<IRoute>(TaskCreationOptions.RunContinuationsAsynchronously);
        await tab.InterceptOnceAsync("api/replay", route => Task.FromResult(request.TrySetResult(route)));
        await tab.Button("Start n1").ClickAsync();
        var held = await request.Task;
        await tab.Page.Locator(".brand").ClickAsync();
        await Expect(tab.Button("Start")).ToBeVisibleAsync();
        await tab.Page.RunAndWaitForRequestFinishedAsync(() => held.ContinueAsync());
        await tab.Page.EvaluateAsync("fetch('logo.svg').then(response => response.text())"); // the page has handled the response by now
        Assert.DoesNotContain("run=", await tab.Page.EvaluateAsync<string>("location.hash"));
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_damaged_or_stale_link_says_what_is_wrong()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address);
        await tab.Field("Protocol").SelectOptionAsync("pbft");
        await tab.Button("Start").ClickAsync();
        await tab.Button("Lie to n2: PRE-PREPARE 1: v").ClickAsync();
        await tab.Button("Step forward").ClickAsync();
        await Expect(tab.Page).ToHaveURLAsync(new Regex("deliver_1$"));
        string link = tab.Page.Url;
        (string Link, string Message)[] cases =
        [
            (link[..^".deliver_1".Length], "cut off before step 2"),
            (link[..link.IndexOf("&run", StringComparison.Ordinal)], "incomplete or damaged"),
            (link.Replace("deliver_1", "deliver_7"), "damaged: step 2 (“deliver 7”)"),
            (Regex.Replace(link, "#v=[^&]*", "#v=0.1.0").Replace("deliver_1", "heal"), "made with Quorate 0.1.0, and step 2"),
            (link.Replace("run=pbft", "run=%3Cimg%3E"), "There is no protocol “<img>”"),
            (server.Address + "#lesson=16&scene=1&bug=0&step=2&at=40&check=xx", "the lesson has changed"),
            (server.Address + "#lesson=26", "There is no lesson “26”"),
        ];
        foreach (var (damaged, message) in cases)
        {
            await tab.Page.GotoAsync(damaged);
            await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync(message);
        }
    }

    [NeedsFact(Needs.Chromium)]
    public async Task Exported_pages_play_from_files_and_offer_no_actions()
    {
        using var directory = new TemporaryDirectory();
        ChildProcess.Run([LessonServer.Command, "learn", "--export", directory.PathOf("课程 1")], seconds: 120).AssertSuccess();
        Assert.Equal(26, Directory.GetFiles(directory.PathOf("课程 1")).Length);
        await using var tab = await ConsoleTab.OpenAsync(new Uri(directory.PathOf("课程 1/index.html")).AbsoluteUri);
        await tab.Page.Context.SetOfflineAsync(true);
        await tab.Page.GetByText("Who may lead").ClickAsync();
        await tab.Page.GetByRole(AriaRole.Checkbox).CheckAsync();
        await ContinueAsync(tab, "Next", 3);
        await Expect(Region(tab, "Invariants")).ToContainTextAsync("committed before its term. Violated");
        await Expect(Region(tab, "Take over")).ToHaveCountAsync(0);
        await AssertRestoresAsync(tab);
    }

    private static ILocator Region(ConsoleTab tab, string name) => tab.Page.GetByRole(AriaRole.Region, new() { Name = name, Exact = true });

    private static ILocator Member(ConsoleTab tab, string name) => tab.Page.Locator($".cluster [data-member={name}]");

    private static async Task ContinueAsync(ConsoleTab tab, string button, int times)
    {
        for (int i = 0; i < times; i++)
            await tab.Button(button).ClickAsync();
    }

    private static async Task AssertRestoresAsync(ConsoleTab tab)
    {
        string shown = (await tab.Page.Locator(".cluster").TextContentAsync())!;
        await using var other = await ConsoleTab.OpenAsync(await tab.Page.EvaluateAsync<string>("location.href"));
        await Expect(other.Page.Locator(".cluster")).ToHaveTextAsync(shown);
        await Expect(other.Page.GetByRole(AriaRole.Alert)).ToHaveCountAsync(0);
    }
}
