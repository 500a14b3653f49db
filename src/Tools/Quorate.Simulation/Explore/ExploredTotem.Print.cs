using Quorate.Protocols.Totem;

namespace Quorate.Simulation.Explore;

/// <summary>
/// The canonical state of a Totem core (DESIGN §3, Copies and prints): the core's own fingerprint and the ring state that affects future
/// behavior. Retained messages are hashed in encoded form.
/// </summary>
internal sealed partial class ExploredTotem
{
    private readonly ByteWriter _bytes = new(256);

    public override void AddCore(ref Fingerprint print, ExploredNode node, ReadOnlySpan<byte> names)
    {
        var (s, ring) = (StateOf(node), RingOf(node));
        node.Core.AddTo(ref print, ExploredStep.Time(node), node.Durable);
        print.Add(s.Decided);
        print.Add(s.DecidedPublished);
        print.Add(s.FetchNumber);
        print.Add(Math.Max(0, s.LogReportTicket.Value - node.Durable.Value));
        print.Add(s.ChangeProposal);
        print.Add(s.ChangeAt.Last);
        s.Owed.AddTo(ref print);
        foreach (var w in s.Spans)
            w.Owed.AddTo(ref print);
        foreach (var r in s.Reads)
            print.Add(r.Visit);
        foreach (var f in s.Fetchers)
        {
            print.Add(f.Request.Number);
            print.Add(f.Answered);
            print.Add(f.Undelivered);
        }
        AddTimes(ref print, node, s, ring);
        print.Add(ring.HighestNumber);
        print.Add(ring.GreetingNumber);
        print.Add(ring.FailedRounds);
        print.Add(ring.IsWithdrawn);
        print.Add(ring.Mark);
        ring.HeardSent.AddTo(ref print);
        foreach (var p in ring.Peers)
        {
            print.Add(p.GreetingNumber);
            print.Add(p.Dropouts);
            if (p.Greeting is { } handshake)
                Add(ref print, handshake, node);
        }
        for (int i = ring.QueueFirst; i < ring.Queue.Count; i++)
            print.Add((ulong)ring.Queue[i].Entry.Payload.Checksum);
        if (ring.Committed is { } committed)
            Add(ref print, committed, node);
        AddRing(ref print, ring.Settled, node);
        if (ring.Forming is { } forming)
            AddRing(ref print, forming, node);
    }

    private void AddTimes(ref Fingerprint print, ExploredNode node, TotemState s, RingState ring)
    {
        long judged = Judged(node, ViewOf(node));
        AddDeadlines(
            ref print,
            judged,
            ring.LossDeadline,
            ring.RetransmitDeadline,
            ring.RestDeadline,
            ring.JoinDeadline,
            ring.ConsensusDeadline,
            s.FetchDeadline,
            s.FeedDeadline
        );
        print.Add(ring.Phase == RingPhase.Gather ? Math.Min(judged - ring.GatherSince, _options.SilenceMicros) : 0);
    }

    private void AddRing(ref Fingerprint print, RingOrder ring, ExploredNode node)
    {
        Add(ref print, new Token(ring.Id, ring.TokenNumber, ring.Token, [.. ring.Requests], ring.Marks), node);
        for (long seq = ring.Discarded + 1; seq <= ring.High; seq++)
            if (ring[seq] is { } message)
                Add(ref print, message, node);
        print.Add(ring.Decided);
        print.Add(ring.AruSent);
        print.Add(ring.SeqSeen);
        print.Add(ring.OrderedLast);
        print.Add(ring.WaitingLast);
        print.Add(ring.Passed is not null);
        print.Add(ring.Wanted);
        print.Add(ring.HurryNext);
        print.Add((ulong)ring.Asked.Value);
        ring.Obliged.AddTo(ref print);
    }

    private void Add(ref Fingerprint print, TotemMessage message, ExploredNode node)
    {
        _bytes.Clear();
        _codec.Encode(message, node, _bytes);
        print.Add(_bytes.Written);
    }
}
