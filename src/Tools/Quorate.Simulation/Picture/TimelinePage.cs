using System.Text;
using System.Text.Json;

namespace Quorate.Simulation.Picture;

/// <summary>
/// Renders a timeline as a self-contained HTML file, with a lane for each member and client and a marker for the violation. The template is
/// picture.html.
/// </summary>
internal static class TimelinePage
{
    /// <summary>Returns the page. <paramref name="command"/> is the command line that reproduces the run.</summary>
    public static string Of(RunTimeline timeline, SimOutcome outcome, string title, string command)
    {
        using var frame = new StreamReader(
            typeof(TimelinePage).Assembly.GetManifestResourceStream("picture.html")
                ?? throw new InvalidOperationException("the embedded resource picture.html is missing")
        );
        return frame.ReadToEnd().Replace("/*DATA*/", DataOf(timeline, outcome, title, command), StringComparison.Ordinal);
    }

    // The writer escapes '<', so that no text can close the enclosing script element.
    private static string DataOf(RunTimeline timeline, SimOutcome outcome, string title, string command)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            json.WriteString("title", title);
            json.WriteString("promise", outcome.Broken);
            json.WriteString("detail", outcome.Detail);
            json.WriteString("command", command);
            json.WriteNumber("end", outcome.SimulatedMicros);
            json.WriteNumber("leftOut", timeline.LeftOut);
            json.WriteStartArray("lanes");
            foreach (string lane in timeline.Lanes)
                json.WriteStringValue(lane);
            json.WriteEndArray();
            json.WriteStartArray("messages");
            foreach (var m in timeline.Messages)
                Row(json, [m.From, m.To, m.Sent, m.Arrived], m.Text);
            json.WriteEndArray();
            json.WriteStartArray("spans");
            foreach (var s in timeline.Spans)
                Row(json, [s.Lane, (long)s.Kind, s.From, s.To], s.Text);
            json.WriteEndArray();
            json.WriteStartArray("marks");
            foreach (var m in timeline.Marks)
                Row(json, [m.Lane, (long)m.Kind, m.Micros], m.Text);
            json.WriteEndArray();
            json.WriteEndObject();
        }
        return Encoding.UTF8.GetString(bytes.GetBuffer(), 0, (int)bytes.Length);
    }

    private static void Row(Utf8JsonWriter json, ReadOnlySpan<long> numbers, string text)
    {
        json.WriteStartArray();
        foreach (long number in numbers)
            json.WriteNumberValue(number);
        json.WriteStringValue(text);
        json.WriteEndArray();
    }
}
