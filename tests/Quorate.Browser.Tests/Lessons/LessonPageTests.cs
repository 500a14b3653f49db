using System.Text.RegularExpressions;
using Quorate.Lessons.Course;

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
        await tab.ContinueAsync(3);
        await tab.Button("Yes, a majority has stored x").ClickAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Status)).ToContainTextAsync("Not quite");
        await tab.ContinueAsync(1);
        await Expect(tab.Region("Narration")).ToContainTextAsync("because the entry is from an earlier term");
        await tab.ContinueAsync(3);
        await Expect(tab.Member("n5")).ToContainTextAsync("Leader");
        await tab.Button("Invariants").ClickAsync();
        await Expect(tab.Region("Invariants")).Not.ToContainTextAsync("Violated");

        await tab.Page.GetByRole(AriaRole.Checkbox).CheckAsync();
        await Expect(tab.Region("Narration")).ToContainTextAsync("where x was already decided");
        await Expect(tab.Region("Invariants")).ToContainTextAsync("What is decided never changes. Violated");
        await tab.CheckAppearanceAsync("lesson-figure-8", bothThemes: true);
        await tab.Button("Without the bug").ClickAsync();
        await Expect(tab.Region("Without the bug").Locator("tbody")).ToContainTextAsync("known as committed");
        await Expect(tab.Region("Without the bug").Locator("tbody .conflict")).ToHaveCountAsync(0);
        await AssertRestoresAsync(tab);
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_Chinese_browser_gets_Chinese_and_can_switch()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address + "#lesson=1", locale: "zh-CN");
        await tab.ContinueAsync(5);
        await Expect(tab.Region("刚才这一步")).ToContainTextAsync("p1 必须提议 B");
        await Expect(tab.Page.Locator("html")).ToHaveAttributeAsync("lang", "zh-CN");
        await tab.CheckAppearanceAsync("lesson-bidders-zh");
        await tab.Field("语言").SelectOptionAsync("en");
        await Expect(tab.Region("Last step")).ToContainTextAsync("p1 must propose B");
        await tab.Page.ReloadAsync();
        await Expect(tab.Region("Last step")).ToContainTextAsync("p1 must propose B");
    }

    [NeedsTheory(Needs.Chromium)]
    [InlineData(5, "en-US"), FullData(11, "zh-CN"), FullData(19, "zh-CN"), FullData(22, "en-US"), InlineData(24, "zh-CN")]
    public async Task The_keyboard_plays_a_lesson_to_its_end_and_opens_the_next(int number, string locale)
    {
        await using var tab = await ConsoleTab.OpenAsync($"{server.Address}#lesson={number}", locale);
        await Expect(tab.Page.Locator("h1")).ToBeFocusedAsync();
        var ending = tab.Page.Locator(".ending");
        for (int presses = 0; presses < 20 && await ending.CountAsync() == 0; presses++)
        {
            string before = tab.Page.Url;
            await tab.Page.Keyboard.PressAsync("ArrowRight");
            await Expect(tab.Page).Not.ToHaveURLAsync(before);
            Assert.DoesNotMatch(@"@\w|\b(role|did|event|field)\.\w|undefined", await tab.Main.InnerTextAsync());
        }
        await tab.Page.Keyboard.PressAsync("ArrowRight");
        var following = Curriculum.Lessons.SkipWhile(lesson => lesson.Number != number).ElementAt(1);
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync(locale == "zh-CN" ? following.Title.Zh : following.Title.En);
        await tab.Page.GoBackAsync();
        await Expect(ending).ToBeVisibleAsync();
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_reader_who_has_taken_over_returns_to_the_same_part()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address + "#lesson=29");
        await tab.ContinueAsync(3);
        await Expect(tab.Region("Last step")).ToContainTextAsync("last read: none (was 100)");
        await tab.ActAsync("A", "Resume A");
        await tab.Page.GetByText("Back to the lesson").ClickAsync();
        await Expect(tab.Page.Locator(".pager")).ToContainTextAsync("Part 4 of 5");
        await tab.ContinueAsync(1);
        await Expect(tab.Region("Invariants")).ToContainTextAsync("The balance includes every deposit. Violated");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task Play_stops_at_a_question_and_the_reader_can_rewind()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address + "#lesson=23");
        await tab.Button("Messages").ClickAsync();
        await tab.Button("Play").ClickAsync();
        await Expect(tab.Page.Locator(".question")).ToBeVisibleAsync();
        await Expect(tab.Button("Play")).ToBeVisibleAsync();
        await Expect(tab.Region("Messages")).ToContainTextAsync("ACK");
        await tab.Button("Step back").ClickAsync();
        await Expect(tab.Region("Messages")).ToContainTextAsync("PROPOSE");
        await tab.Button("Rewind to the start").ClickAsync();
        await Expect(tab.Member("n1")).ToContainTextAsync("Follower");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_reader_takes_over_and_a_link_restores_the_run()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address + "#lesson=14");
        await tab.ContinueAsync(1);
        await tab.Button("n1 → n2 AppendEntries 2: x").ClickAsync();
        await tab.Button("Drop: n1 → n2 AppendEntries 2: x").ClickAsync();
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("Your own run");
        await tab.Button("Messages").ClickAsync();
        await tab.Button("Duplicate: n1 → n3 AppendEntries 2: x").ClickAsync();
        await Expect(tab.Button("Deliver: n1 → n3 AppendEntries 2: x")).ToHaveCountAsync(2);
        await Expect(tab.Page.Locator(".clock")).ToContainTextAsync("Step 4 of 4");
        await tab.Member("n1").ClickAsync();
        await tab.Field("Value").FillAsync("<b>$&");
        await tab.Button("Propose <b>$& at n1").ClickAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("“<b>$&” cannot be proposed");
        await tab.ActAsync("n1", "Crash n1");
        await Expect(tab.Member("n1")).ToContainTextAsync("Down");
        await Expect(tab.Member("n1")).ToBeFocusedAsync();
        await tab.Button("Step back").ClickAsync();
        await tab.ActAsync("n1", "Split n1 off");
        await Expect(tab.Region("Last step")).ToContainTextAsync("The network separates n1");
        await Expect(tab.Member("n1")).ToContainTextAsync("Leader");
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
        await tab.ActAsync("n1", "Start n1");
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
        await tab.StartAsync("pbft");
        await tab.ActAsync("n1", "Lie to n2: PRE-PREPARE 1: v");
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
            (server.Address + "#lesson=99", "There is no lesson “99”"),
        ];
        foreach (var (damaged, message) in cases)
        {
            await tab.Page.GotoAsync(damaged);
            await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync(message);
        }
    }

    [NeedsFact(Needs.Chromium), Trait("Tier", "Full")]
    public async Task Exported_pages_play_from_files_and_offer_no_actions()
    {
        using var directory = new TemporaryDirectory();
        ChildProcess.Run([LessonServer.Command, "learn", "--export", directory.PathOf("课程 1")], seconds: 120).AssertSuccess();
        Assert.Equal(Curriculum.Lessons.Count + 1, Directory.GetFiles(directory.PathOf("课程 1")).Length);
        await using var tab = await ConsoleTab.OpenAsync(new Uri(directory.PathOf("课程 1/index.html")).AbsoluteUri);
        await tab.Page.Context.SetOfflineAsync(true);
        await tab.Page.GetByText("Who may lead").ClickAsync();
        await tab.Page.GetByRole(AriaRole.Checkbox).CheckAsync();
        await tab.ContinueAsync(3);
        await Expect(tab.Region("Invariants")).ToContainTextAsync("committed before its term. Violated");
        await tab.Button("The code").ClickAsync();
        await Expect(tab.Page.Locator(".syntax-keyword").First).ToBeAttachedAsync();
        await tab.Member("n1").ClickAsync();
        await Expect(tab.Menu()).ToContainTextAsync("An exported page only plays");
        await tab.Menu().GetByRole(AriaRole.Button).ClickAsync(); // the only button closes the menu
        await AssertRestoresAsync(tab);
    }

    private static async Task AssertRestoresAsync(ConsoleTab tab)
    {
        string shown = (await tab.Page.Locator(".picture").TextContentAsync())!;
        await using var other = await ConsoleTab.OpenAsync(await tab.Page.EvaluateAsync<string>("location.href"));
        await Expect(other.Page.Locator(".picture")).ToHaveTextAsync(shown);
        await Expect(other.Page.GetByRole(AriaRole.Alert)).ToHaveCountAsync(0);
    }
}
