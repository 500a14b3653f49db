using System.Runtime.InteropServices;

namespace Quorate.Lessons.Runs;

/// <summary>Describes a cluster as frames.</summary>
internal sealed class FrameRecorder(Cluster cluster)
{
    private const string CheckDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

    private readonly DecidedLog _decided = new(cluster);
    private readonly Dictionary<Participant, (long Deadline, long Total)> _timers = [];
    private Fingerprint _check;

    private Network Network => cluster.Network;

    public Frame Record(string action, int delivered)
    {
        MemberView[] members = [.. cluster.Participants.Select(ViewOf)];
        var frame = new Frame
        {
            Action = action,
            Millis = cluster.ElapsedMillis,
            Members = members,
            Decided = _decided.Latest,
            Events = cluster.Events.ToArray(),
            Sent = [.. Network.Sent],
            Delivered = delivered,
            Lost = [.. Network.Lost],
            InFlight = [.. Network.InFlight.Select(static p => p.Id)],
            Delayed = [.. Network.Delayed],
            BrokenLinks = [.. BrokenLinks()],
            SplitOff = [.. Network.SplitOff.Select(static p => p.Name)],
            Violations = [.. cluster.Violations],
        };
        return frame with { Check = NextCheck(frame) };
    }

    /// <summary>Returns a fingerprint of what the participants show, without their timers.</summary>
    public ulong StateFingerprint()
    {
        var print = default(Fingerprint);
        foreach (var participant in cluster.Participants)
            Add(ref print, participant.Describe());
        return print.Value;
    }

    private MemberView ViewOf(Participant p)
    {
        var state = p.Describe();
        if (p.IsCorrect)
            state = state with { Log = _decided.Compare(p.Name, state.Log) };
        return new MemberView(p.Name, state, p.IsUp, p.PendingWrites, TimerOf(p), p.IsUp ? [.. ActionsOf(p)] : [$"start {p.Name}"])
        {
            Kind = p.Kind,
            Group = p.Group,
        };
    }

    private TimerView? TimerOf(Participant p)
    {
        if (!p.IsUp || p.Timer is not (var key, not Instant.Never and var deadline))
            return null;
        long millis = (Math.Max(0, deadline - cluster.Micros) + Instant.MicrosPerMilli - 1) / Instant.MicrosPerMilli;
        if (!_timers.TryGetValue(p, out var known) || known.Deadline != deadline)
            _timers[p] = known = (deadline, millis);
        return new TimerView(key, millis, known.Total);
    }

    private IEnumerable<string> ActionsOf(Participant p)
    {
        if (p.CanPropose)
            yield return $"propose {p.Name} ?";
        if (p.NextWake != Instant.Never && p.Timer.Deadline != Instant.Never)
            yield return $"timeout {p.Name}";
        if (p.CanCrash)
            yield return $"crash {p.Name}";
        if (p.HasDisk)
            yield return $"{(p.HoldsWrites ? "sync" : "hold")} {p.Name}";
        foreach (string action in p.OwnActions)
            yield return action;
    }

    private IEnumerable<string[]> BrokenLinks() =>
        cluster.Participants.SelectMany(
            (a, i) => cluster.Participants.Skip(i + 1).Where(b => !Network.IsLinked(a, b)).Select(b => new[] { a.Name, b.Name })
        );

    /// <summary>Extends the checksum by what a reader sees of a frame. It omits events, which only the planted build has in full.</summary>
    private string NextCheck(Frame frame)
    {
        Add(ref _check, frame.Action);
        _check.Add(frame.Millis);
        foreach (var member in frame.Members)
        {
            Add(ref _check, member.State);
            _check.Add(member.Timer?.Millis ?? -1);
        }
        foreach (var message in frame.Sent)
            Add(ref _check, $"{message.From} {message.To} {message.Content.Type} {message.Content.Label}");
        return $"{CheckDigits[(int)(_check.Value >> 58)]}{CheckDigits[(int)(_check.Value >> 52) & 63]}";
    }

    private static void Add(ref Fingerprint print, MemberState state)
    {
        Add(ref print, state.Role);
        foreach (var field in state.Fields)
            Add(ref print, field.Value);
        foreach (var cell in state.Log)
        {
            print.Add(cell.Index, cell.Color, (long)cell.State);
            Add(ref print, cell.Value);
        }
    }

    private static void Add(ref Fingerprint print, string text) => print.Add(MemoryMarshal.AsBytes(text.AsSpan()));
}
