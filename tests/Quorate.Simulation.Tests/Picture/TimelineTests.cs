using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Picture;

namespace Quorate.Simulation.Tests.Picture;

/// <summary>
/// Checks that the timeline page shows a run without changing it, loads nothing from the network, and works in a browser.
/// </summary>
[Trait("Tier", "Slow")]
public partial class TimelineTests
{
    [Theory, InlineData(WorldKind.Core), InlineData(WorldKind.Served)]
    public void A_timeline_has_lanes_messages_disks_operations_roles_and_faults(WorldKind kind)
    {
        var options = Options(kind);
        var timeline = new RunTimeline();
        var outcome = SimRun.Run(3, options with { Timeline = timeline });
        Assert.Equal(SimRun.Run(3, options), outcome);
        Assert.Contains("n1", timeline.Lanes);
        Assert.Contains("c1", timeline.Lanes);
        Assert.Contains(timeline.Messages, m => m.Arrived > m.Sent);
        // The content of the message, not its length.
        Assert.Contains(timeline.Messages, m => m.Text.StartsWith("Append t", StringComparison.Ordinal));
        foreach (var kindOf in (TimelineSpanKind[])[TimelineSpanKind.Role, TimelineSpanKind.Disk, TimelineSpanKind.Operation])
            Assert.Contains(timeline.Spans, s => s.Kind == kindOf && s.To > s.From);
        Assert.Contains(timeline.Spans, s => s.Kind == TimelineSpanKind.Role && s.Text.StartsWith("Leader", StringComparison.Ordinal));
        Assert.Contains(timeline.Marks, m => m.Kind == TimelineMarkKind.Fault);

        string page = TimelinePage.Of(timeline, outcome, "a world", "./quorate sim --seed 3");
        using var data = JsonDocument.Parse(DataElement().Match(page).Groups[1].Value);
        Assert.Equal(timeline.Messages.Count, data.RootElement.GetProperty("messages").GetArrayLength());
        Assert.DoesNotContain("http:", page, StringComparison.Ordinal);
        Assert.DoesNotContain("https:", page, StringComparison.Ordinal);
        Assert.DoesNotContain("src=", page, StringComparison.Ordinal);
    }

    [Fact]
    public void The_register_simulation_also_has_a_timeline()
    {
        var timeline = new RunTimeline();
        var outcome = SimRun.Run(3, Options(WorldKind.Cas) with { Timeline = timeline });
        Assert.Equal(SimRun.Run(3, Options(WorldKind.Cas)), outcome);
        Assert.Contains(timeline.Messages, m => m.Arrived > m.Sent && m.Text.Length > 0);
        Assert.Contains(timeline.Spans, s =>
            s.Kind == TimelineSpanKind.Operation && s.To > s.From && s.Text.StartsWith("Write k", StringComparison.Ordinal)
        );
        Assert.Contains(timeline.Spans, s => s.Kind == TimelineSpanKind.Disk);
    }

    [Fact]
    public void Text_from_a_simulation_cannot_close_the_script_element()
    {
        var timeline = new RunTimeline();
        timeline.Happens("n1", TimelineMarkKind.Note, 1, "</script><b>");
        string page = TimelinePage.Of(timeline, new SimOutcome(1, 0, "P", "</script>", 2, 0, 0, 0, 0, new FaultTally()), "t", "c");
        Assert.Equal(2, Regex.Count(page, "</script>"));
    }

    [Fact]
    public void A_long_timeline_keeps_its_newest_messages()
    {
        var timeline = new RunTimeline();
        long last = 0;
        for (int i = 0; i < RunTimeline.MaxMessages * 3; i++)
            last = timeline.Sent("n1", "n2", i, "m");
        timeline.Arrived(last, 1_000_000);
        timeline.Arrived(0, 5); // this message was dropped from the timeline
        Assert.True(timeline.Messages.Count <= RunTimeline.MaxMessages * 2 && timeline.LeftOut >= RunTimeline.MaxMessages);
        Assert.Equal(1_000_000, timeline.Messages[^1].Arrived);
        Assert.DoesNotContain(timeline.Messages, m => m.Arrived == 5);
    }

    [NeedsFact(Needs.Chromium)]
    public void A_browser_draws_the_timeline_and_an_event_can_be_selected()
    {
        var timeline = new RunTimeline();
        var outcome = SimRun.Run(3, Options(WorldKind.Core) with { Timeline = timeline });
        timeline.Happens("faults", TimelineMarkKind.Breach, outcome.SimulatedMicros, "a violation for this test");
        var folder = Directory.CreateTempSubdirectory("picture");
        try
        {
            string file = Path.Combine(folder.FullName, "p.html");
            File.WriteAllText(
                file,
                TimelinePage
                    .Of(timeline, outcome with { Broken = "Sake", Detail = "for this test" }, "a world", "none")
                    .Replace("</body>", InteractionScript + "</body>", StringComparison.Ordinal)
            );
            string dom = RenderDom(file + "#from=0&to=400000&event=5", folder.FullName);
            int drawn = int.Parse(
                Regex.Match(dom, "data-drawn=\"([0-9]+)\"").Groups[1].Value,
                System.Globalization.CultureInfo.InvariantCulture
            );
            Assert.True(drawn > 20, $"only {drawn} elements were drawn");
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

    // Simulates a user who zooms with the wheel, drags, points at the first element found, and selects the next event.
    private const string InteractionScript = """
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

    private static string RenderDom(string url, string profile)
    {
        using var browser = Process.Start(
            new ProcessStartInfo(
                Prerequisites.Chromium!,
                [
                    "--headless",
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
