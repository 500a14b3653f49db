using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Picture;

namespace Quorate.Simulation.Tests.Picture;

/// <summary>A picture shows what happened, changes nothing of it, asks no network for anything, and a browser can draw it.</summary>
[Trait("Tier", "Slow")]
public partial class PictureTests
{
    [Theory, InlineData(WorldKind.Core), InlineData(WorldKind.Served)]
    public void A_picture_has_lanes_messages_disks_operations_roles_and_faults(WorldKind kind)
    {
        var options = Options(kind);
        var story = new RunTimeline();
        var outcome = SimRun.Run(3, options with { Timeline = story });
        Assert.Equal(SimRun.Run(3, options), outcome);
        Assert.Contains("n1", story.Lanes);
        Assert.Contains("c1", story.Lanes);
        Assert.Contains(story.Messages, m => m.Arrived > m.Sent);
        Assert.Contains(story.Messages, m => m.Text.StartsWith("Append t", StringComparison.Ordinal)); // what a message says, not how long it is
        foreach (var kindOf in (TimelineSpanKind[])[TimelineSpanKind.Role, TimelineSpanKind.Disk, TimelineSpanKind.Operation])
            Assert.Contains(story.Spans, s => s.Kind == kindOf && s.To > s.From);
        Assert.Contains(story.Spans, s => s.Kind == TimelineSpanKind.Role && s.Text.StartsWith("Leader", StringComparison.Ordinal));
        Assert.Contains(story.Marks, m => m.Kind == TimelineMarkKind.Fault);

        string page = TimelinePage.Of(story, outcome, "a world", "./quorate sim --seed 3");
        using var data = JsonDocument.Parse(DataElement().Match(page).Groups[1].Value);
        Assert.Equal(story.Messages.Count, data.RootElement.GetProperty("messages").GetArrayLength());
        Assert.DoesNotContain("http:", page, StringComparison.Ordinal);
        Assert.DoesNotContain("https:", page, StringComparison.Ordinal);
        Assert.DoesNotContain("src=", page, StringComparison.Ordinal);
    }

    [Fact]
    public void A_world_of_registers_is_drawn_too()
    {
        var story = new RunTimeline();
        var outcome = SimRun.Run(3, Options(WorldKind.Cas) with { Timeline = story });
        Assert.Equal(SimRun.Run(3, Options(WorldKind.Cas)), outcome);
        Assert.Contains(story.Messages, m => m.Arrived > m.Sent && m.Text.Length > 0);
        Assert.Contains(story.Spans, s =>
            s.Kind == TimelineSpanKind.Operation && s.To > s.From && s.Text.StartsWith("Write k", StringComparison.Ordinal)
        );
        Assert.Contains(story.Spans, s => s.Kind == TimelineSpanKind.Disk);
    }

    [Fact]
    public void Words_of_a_world_cannot_end_the_page()
    {
        var story = new RunTimeline();
        story.Happens("n1", TimelineMarkKind.Note, 1, "</script><b>");
        string page = TimelinePage.Of(story, new SimOutcome(1, 0, "P", "</script>", 2, 0, 0, 0, 0, new FaultTally()), "t", "c");
        Assert.Equal(2, Regex.Count(page, "</script>"));
    }

    [Fact]
    public void Of_very_much_the_last_is_kept()
    {
        var story = new RunTimeline();
        long last = 0;
        for (int i = 0; i < RunTimeline.MaxMessages * 3; i++)
            last = story.Sent("n1", "n2", i, "m");
        story.Arrived(last, 1_000_000);
        story.Arrived(0, 5); // long gone
        Assert.True(story.Messages.Count <= RunTimeline.MaxMessages * 2 && story.LeftOut >= RunTimeline.MaxMessages);
        Assert.Equal(1_000_000, story.Messages[^1].Arrived);
        Assert.DoesNotContain(story.Messages, m => m.Arrived == 5);
    }

    [ChromiumFact]
    public void A_browser_draws_it_and_an_event_can_be_selected()
    {
        var story = new RunTimeline();
        var outcome = SimRun.Run(3, Options(WorldKind.Core) with { Timeline = story });
        story.Happens("faults", TimelineMarkKind.Breach, outcome.SimulatedMicros, "a breach for the picture's sake");
        var folder = Directory.CreateTempSubdirectory("picture");
        try
        {
            string file = Path.Combine(folder.FullName, "p.html");
            File.WriteAllText(
                file,
                TimelinePage
                    .Of(story, outcome with { Broken = "Sake", Detail = "for the picture's" }, "a world", "none")
                    .Replace("</body>", Hand + "</body>", StringComparison.Ordinal)
            );
            string dom = Dom(file + "#from=0&to=400000&event=5", folder.FullName);
            int drawn = int.Parse(
                Regex.Match(dom, "data-drawn=\"([0-9]+)\"").Groups[1].Value,
                System.Globalization.CultureInfo.InvariantCulture
            );
            Assert.True(drawn > 20, $"{drawn} things were drawn");
            Assert.Contains("Sake</span> was violated", dom, StringComparison.Ordinal);
            Assert.Matches("<tr class=\"on\">", dom);
            Assert.Matches("id=\"said\"[^>]*><b>[0-9]+\\.[0-9]{6}", dom);
            Assert.Contains("disk operation", dom, StringComparison.Ordinal);
            foreach (string did in (string[])["zoomed", "moved", "told", "stepped"])
                Assert.Contains($"data-{did}=\"true\"", dom, StringComparison.Ordinal);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    // A hand on the page: it turns the wheel, drags, points at the first thing that it finds, and steps on.
    private const string Hand = """
        <script>
        { const did = document.documentElement.dataset, box = c.getBoundingClientRect(), range = () => $('range').textContent, there = (x, y) => ({ clientX: box.left + x, clientY: box.top + y, bubbles: true, cancelable: true, pointerId: 1 });
        let before = range(); c.dispatchEvent(new WheelEvent('wheel', { deltaY: -100, ...there(300, 60) })); did.zoomed = range() !== before;
        before = range(); c.setPointerCapture = () => { }; c.dispatchEvent(new PointerEvent('pointerdown', there(300, 20))); c.dispatchEvent(new PointerEvent('pointermove', there(250, 20))); c.dispatchEvent(new PointerEvent('pointerup', there(250, 20))); did.moved = range() !== before;
        let x = 70, y = 30; while (at(x, y) < 0 && x < 700) { y += 4; if (y > HEIGHT) { y = 30; x += 3; } }
        c.dispatchEvent(new PointerEvent('pointermove', there(x, y))); did.told = hover >= 0 && $('said').textContent.includes(all[hover].text);
        const was = chosen; $('next').click(); did.stepped = chosen > was; }
        </script>
        """;

    private static SimOptions Options(WorldKind kind) => Shrink.ScriptTests.OptionsOf(kind);

    private static string Dom(string url, string profile)
    {
        using var browser = Process.Start(
            new ProcessStartInfo(
                ChromiumFactAttribute.Path,
                [
                    "--headless=new",
                    "--no-sandbox",
                    "--disable-gpu",
                    "--disable-dev-shm-usage",
                    "--user-data-dir=" + profile,
                    "--virtual-time-budget=3000",
                    "--dump-dom",
                    "file://" + url,
                ]
            )
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        browser.ErrorDataReceived += (_, _) => { };
        browser.BeginErrorReadLine();
        string dom = browser.StandardOutput.ReadToEnd();
        if (!browser.WaitForExit(180_000))
            browser.Kill(entireProcessTree: true);
        return dom;
    }

    [GeneratedRegex("<script id=\"data\" type=\"application/json\">(.*)</script>")]
    private static partial Regex DataElement();
}

/// <summary>Needs Debian's chromium, which ./test installs; without it the test is skipped, by name.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ChromiumFactAttribute : FactAttribute
{
    public const string Path = "/usr/bin/chromium";

    public ChromiumFactAttribute()
    {
        if (!File.Exists(Path))
            Skip = $"there is no {Path}";
    }
}
