using System.Runtime.InteropServices;

namespace Quorate.Simulation.Picture;

/// <summary>The kinds of interval in a timeline.</summary>
internal enum TimelineSpanKind
{
    /// <summary>A member's role in a term.</summary>
    Role,

    /// <summary>A process that is down.</summary>
    Down,

    /// <summary>A disk operation.</summary>
    Disk,

    /// <summary>A client's operation from its call to its reply.</summary>
    Operation,

    /// <summary>A fault with a duration.</summary>
    Fault,
}

/// <summary>The kinds of point event in a timeline.</summary>
internal enum TimelineMarkKind
{
    Fault,
    Note,
    Breach,
}

/// <summary>
/// Records the timeline of a run: intervals and events in lanes, and messages between lanes. Open intervals extend to the end, and messages
/// that never arrive count as lost. When a limit is reached, the oldest records are dropped, because a violation occurs at the end.
/// </summary>
internal sealed class RunTimeline
{
    /// <summary>The limits beyond which a picture becomes unreadable.</summary>
    public const int MaxMessages = 20_000,
        MaxStretches = 20_000,
        MaxMoments = 4_000;

    private const long Open = -1;
    private readonly List<string> _lanes = [];
    private readonly Dictionary<string, int> _numbers = [];
    private readonly Dictionary<(int Lane, TimelineSpanKind Kind), int> _open = [];
    private readonly List<Message> _messages = [];
    private readonly List<Span> _spans = [];
    private readonly List<Mark> _marks = [];

    public IReadOnlyList<string> Lanes => _lanes;
    public IReadOnlyList<Message> Messages => _messages;
    public IReadOnlyList<Span> Spans => _spans;
    public IReadOnlyList<Mark> Marks => _marks;

    /// <summary>The number of old messages and intervals that were dropped.</summary>
    public long LeftOut { get; private set; }

    private long _dropped,
        _droppedSpans;

    /// <summary>Records a sent message and returns its number for <see cref="Arrived"/>.</summary>
    public long Sent(string from, string to, long micros, string text)
    {
        _messages.Add(new Message(LaneOf(from), LaneOf(to), micros, Open, text));
        if (_messages.Count > MaxMessages * 2)
        {
            _messages.RemoveRange(0, MaxMessages);
            _dropped += MaxMessages;
            LeftOut += MaxMessages;
        }
        return _dropped + _messages.Count - 1;
    }

    public void Arrived(long number, long micros)
    {
        int at = (int)(number - _dropped);
        if (at >= 0 && _messages[at].Arrived == Open)
            CollectionsMarshal.AsSpan(_messages)[at].Arrived = micros;
    }

    /// <summary>Records an interval whose end is already known.</summary>
    public void Lasts(string lane, TimelineSpanKind kind, long from, long to, string text) =>
        Add(new Span(LaneOf(lane), kind, from, to, text));

    /// <summary>Starts an interval, and ends the lane's open interval of the same kind.</summary>
    public void Begins(string lane, TimelineSpanKind kind, long micros, string text)
    {
        Ends(lane, kind, micros);
        _open[(LaneOf(lane), kind)] = (int)(_droppedSpans + _spans.Count);
        Add(new Span(LaneOf(lane), kind, micros, Open, text));
    }

    public void Ends(string lane, TimelineSpanKind kind, long micros, string result = "")
    {
        if (!_open.Remove((LaneOf(lane), kind), out int number))
            return;
        int at = (int)(number - _droppedSpans);
        if (at < 0)
            return;
        ref var span = ref CollectionsMarshal.AsSpan(_spans)[at];
        span.To = micros;
        if (result.Length > 0)
            span.Text += " " + result;
    }

    public void Happens(string lane, TimelineMarkKind kind, long micros, string text)
    {
        if (_marks.Count > MaxMoments * 2)
            _marks.RemoveRange(0, MaxMoments);
        _marks.Add(new Mark(LaneOf(lane), kind, micros, text));
    }

    private void Add(Span span)
    {
        _spans.Add(span);
        if (_spans.Count <= MaxStretches * 2)
            return;
        _spans.RemoveRange(0, MaxStretches);
        _droppedSpans += MaxStretches;
        LeftOut += MaxStretches;
    }

    private int LaneOf(string name)
    {
        if (_numbers.TryGetValue(name, out int number))
            return number;
        _numbers.Add(name, _lanes.Count);
        _lanes.Add(name);
        return _lanes.Count - 1;
    }

    /// <summary>A message between two lanes.</summary>
    public record struct Message(int From, int To, long Sent, long Arrived, string Text);

    /// <summary>An interval in a lane.</summary>
    public record struct Span(int Lane, TimelineSpanKind Kind, long From, long To, string Text);

    /// <summary>A point event in a lane.</summary>
    public readonly record struct Mark(int Lane, TimelineMarkKind Kind, long Micros, string Text);
}
