using System.Runtime.InteropServices;

namespace Quorate.Protocols.Leading;

/// <summary>A log write that is not durable yet. Entries First to Last are durable once the ticket is.</summary>
internal readonly record struct WriteSpan(long First, long Last, Ticket Ticket);

/// <summary>Operations on a replica's list of pending writes, which is in ticket order.</summary>
internal static class WriteSpans
{
    /// <summary>Returns the latest ticket that the log up to an index waits for, or none if it is durable (raft.md §5.2.6).</summary>
    public static Ticket Covering(this List<WriteSpan> spans, long index)
    {
        for (int i = spans.Count - 1; i >= 0; i--)
            if (spans[i].First <= index)
                return spans[i].Ticket;
        return Ticket.None;
    }

    public static void RemoveDurable(this List<WriteSpan> spans, Ticket upTo)
    {
        int done = 0;
        while (done < spans.Count && spans[done].Ticket <= upTo)
            done++;
        if (done > 0)
            spans.RemoveRange(0, done);
    }

    /// <summary>Removes the indexes from <paramref name="first"/> on. The list must also be in index order.</summary>
    public static void TruncateFrom(this List<WriteSpan> spans, long first)
    {
        for (int i = spans.Count - 1; i >= 0 && spans[i].Last >= first; i--)
        {
            if (spans[i].First >= first)
                spans.RemoveAt(i);
            else
                spans[i] = spans[i] with { Last = first - 1 };
        }
    }

    /// <summary>Checks that the writes are in index and ticket order, and that the last one ends where the log does.</summary>
    public static void Check(this List<WriteSpan> spans, long logLast, string invariant)
    {
        if (spans.Count == 0)
            return;
        Ticket ticket = default;
        long last = -1;
        foreach (ref readonly var w in CollectionsMarshal.AsSpan(spans))
        {
            Invariant.That(w.Ticket > ticket && w.First > last && w.Last >= w.First, invariant, "pending writes out of order");
            ticket = w.Ticket;
            last = w.Last;
        }
        Invariant.That(last == logLast, invariant, $"the last pending write ends at {last}, the log at {logLast}");
    }

    /// <summary>Adds the writes to a fingerprint, with their tickets relative to the last durable ticket.</summary>
    public static void AddTo(this List<WriteSpan> spans, ref Fingerprint print, Ticket durable)
    {
        foreach (var w in spans)
        {
            print.Add(w.First);
            print.Add(w.Last);
            print.Add(w.Ticket.Value - durable.Value);
        }
    }
}
