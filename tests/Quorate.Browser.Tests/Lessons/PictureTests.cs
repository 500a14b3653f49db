using System.Text.RegularExpressions;
using Quorate.Lessons.Course;

namespace Quorate.Browser.Tests.Lessons;

/// <summary>Checks the picture, its menus and the panels around it.</summary>
public sealed class PictureTests(LessonServer server) : IClassFixture<LessonServer>
{
    /// <summary>Goes through the parts of the open lesson, and describes each fault of the layout.</summary>
    private const string FindLayoutFaults = """
        async () => {
          const faults = new Set();
          const boxes = selector => [...document.querySelectorAll(selector)].map(element => element.getBoundingClientRect());
          const contains = (a, b) => b.left >= a.left && b.right <= a.right && b.top >= a.top && b.bottom <= a.bottom;
          const overlap = (a, b) => a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
          const screen = new DOMRect(0, 0, innerWidth, innerHeight);
          const page = document.documentElement;
          const next = document.querySelector('.pager .primary');
          for (; ; next.click()) {
            await new Promise(resolve => requestAnimationFrame(() => setTimeout(resolve)));
            const [[picture], cards] = [boxes('.picture'), boxes('.participant')];
            if (page.scrollWidth > innerWidth || (innerWidth > 900 && page.scrollHeight > innerHeight)) faults.add('the page scrolls');
            if (!boxes('.picture, .pager').every(box => contains(screen, box))) faults.add('the picture or Next is cut off');
            const [[pager], [told]] = [boxes('.pager'), boxes('.narration .told')];
            const answers = boxes('.question button');
            if (!answers.every(box => contains(screen, box))) faults.add('an answer is cut off');
            if (answers.length > 0 && overlap(pager, told)) faults.add('the text before a question is covered');
            const panels = boxes('.card:not(:has(.question))');
            if (panels.some(box => box.width * box.height > picture.width * picture.height)) faults.add('a panel is larger');
            if (!cards.every(card => contains(picture, card))) faults.add('a participant is outside the picture');
            if (cards.some(a => cards.some(b => overlap(a, b)))) faults.add('participants overlap');
            if (document.querySelector('.ending')) return [...faults];
          }
        }
        """;

    [NeedsTheory(Needs.Chromium)]
    [FullData(1366, 768, "en-US"), InlineData(390, 700, "zh-CN")]
    public async Task Every_lesson_fits_the_screen(int width, int height, string locale)
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address, locale);
        await tab.Page.SetViewportSizeAsync(width, height);
        var faults = new List<string>();
        foreach (var lesson in Amounts.Full ? Curriculum.Lessons : Curriculum.Lessons.DistinctBy(static lesson => lesson.Topic))
        {
            await tab.Page.GotoAsync($"{server.Address}#lesson={lesson.Number}");
            await Expect(tab.Page.Locator("h1")).ToHaveTextAsync(locale == "zh-CN" ? lesson.Title.Zh : lesson.Title.En);
            faults.AddRange((await tab.Page.EvaluateAsync<string[]>(FindLayoutFaults)).Select(fault => $"{lesson.Name}: {fault}"));
        }
        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_link_offers_its_actions_to_the_mouse_and_the_keyboard()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address + "#lesson=16");
        await tab.Page.SetViewportSizeAsync(1366, 768);
        await tab.Button("Link between n1 and n2").ClickAsync();
        await tab.Button("Cut this link").ClickAsync();
        await Expect(tab.Page).ToHaveURLAsync(new Regex("cut_n1_n2$"));
        var broken = tab.Button("Broken link between n1 and n2");
        await broken.PressAsync("Enter");
        await Expect(tab.Menu()).ToBeInViewportAsync(new() { Ratio = 1 });
        Assert.Equal(768, await tab.Page.EvaluateAsync<int>("document.documentElement.scrollHeight"));
        await tab.Page.Keyboard.PressAsync("Escape");
        await Expect(broken).ToBeFocusedAsync();
        await broken.PressAsync("Enter");
        await tab.CheckAppearanceAsync("lesson-link");
        await tab.Menu().GetByText("Heal the network").ClickAsync();
        await Expect(tab.Button("Link between n1 and n2")).ToBeVisibleAsync();
    }

    [NeedsFact(Needs.Chromium)]
    public async Task The_focus_stays_in_the_picture_when_an_action_removes_a_message()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address + "#lesson=14");
        await tab.ContinueAsync(1);
        await tab.ActAsync("n2", "Crash n2");
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("Your own run");
        await tab.Button("n1 → n3 AppendEntries 2: x").PressAsync("Enter");
        await tab.Menu().GetByText("Deliver").PressAsync("Enter");
        await Expect(tab.Page).ToHaveURLAsync(new Regex(@"deliver_\d+$"));
        await Expect(tab.Page.Locator(".canvas")).ToBeFocusedAsync();
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_lesson_that_only_plays_shows_details_and_explains_why()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address + "#lesson=11");
        await tab.Page.Locator(".is-client").First.ClickAsync();
        await Expect(tab.Menu()).ToContainTextAsync("connected to");
        await Expect(tab.Menu()).ToContainTextAsync("you cannot take over here");
        await Expect(tab.Menu().GetByRole(AriaRole.Button)).ToHaveAccessibleNameAsync("Close");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task The_first_lesson_introduces_its_panels()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address);
        await Expect(tab.Page.Locator(".topics a")).ToHaveTextAsync(Curriculum.Lessons.Select(static lesson => lesson.Title.En));
        await tab.Page.GetByText("Start here:").ClickAsync();
        await Expect(tab.Page.Locator(".participant")).ToHaveCountAsync(2);
        await Expect(tab.Page.Locator(".dock, .transport, .last-step")).ToHaveCountAsync(0);
        await tab.ContinueUntilAsync(tab.Button("Invariants"));
        await Expect(tab.Page.Locator(".introduced").Filter(new() { Has = tab.Region("Invariants") })).ToBeVisibleAsync();
        await Expect(tab.Button("Logs and state")).ToBeVisibleAsync();
        await tab.ContinueUntilAsync(tab.Button("The code"));
        await Expect(tab.Region("The code").Locator("mark"))
            .ToHaveAttributeAsync("data-line", $"{Curriculum.Lessons[0].Code[0].MarkedLine}");
        Assert.DoesNotMatch("Mutants|Rules", await tab.Region("The code").InnerTextAsync());
    }

    [NeedsFact(Needs.Chromium)]
    public async Task The_token_is_on_the_ring_when_it_travels_and_when_it_is_held()
    {
        await using var tab = await ConsoleTab.OpenAsync(server.Address);
        await tab.StartAsync("totem");
        foreach (string selector in new[] { ".token.packet:not(.arrived)", ".token.held" })
        {
            var token = tab.Page.Locator(selector);
            await tab.ContinueUntilAsync(token);
            var ring = (await tab.Page.Locator(".ring ellipse").BoundingBoxAsync())!;
            var box = (await token.BoundingBoxAsync())!;
            double x = (box.X + box.Width / 2 - ring.X) / ring.Width - 0.5;
            double y = (box.Y + box.Height / 2 - ring.Y) / ring.Height - 0.5;
            Assert.InRange(double.Hypot(x, y), 0.48, 0.52);
        }
    }

    [NeedsTheory(Needs.Chromium)]
    [InlineData(1, ".is-proposer", "right", "left"), InlineData(18, ".is-client", "right", "left")]
    [InlineData(4, ".is-coordinator", "bottom", "top")]
    public async Task Other_participants_are_apart_from_the_members(int number, string selector, string ownEdge, string membersEdge)
    {
        await using var tab = await ConsoleTab.OpenAsync($"{server.Address}#lesson={number}");
        await Expect(tab.Page.Locator(selector).First).ToBeVisibleAsync();
        Assert.True((await EdgesAsync(selector, ownEdge)).Max() < (await EdgesAsync(".is-member", membersEdge)).Min());

        Task<double[]> EdgesAsync(string cards, string edge) =>
            tab.Page.Locator(cards).EvaluateAllAsync<double[]>($"cards => cards.map(card => card.getBoundingClientRect().{edge})");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task The_code_is_highlighted_and_shows_its_deciding_line()
    {
        var code = Curriculum.Lessons.Single(static lesson => lesson.Number == 16).Code[0];
        await using var tab = await ConsoleTab.OpenAsync(server.Address + "#lesson=16");
        await tab.Button("The code").ClickAsync();
        var mark = tab.Region("The code").Locator("mark").First;
        await Expect(mark).ToHaveTextAsync(File.ReadLines(Checkout.PathOf(code.Path)).ElementAt(code.MarkedLine - 1));
        await Expect(mark).ToBeInViewportAsync(new() { Ratio = 0.9f });
        await Expect(tab.Page.Locator(".syntax-keyword").First).ToHaveTextAsync("private");
        await Expect(tab.Region("The code")).ToContainTextAsync("Mutants.Swap(Mutant.CommitOlderTermByCounting");
        await tab.CheckAppearanceAsync("lesson-code", bothThemes: true);
    }
}
