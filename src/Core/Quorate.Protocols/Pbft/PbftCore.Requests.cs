namespace Quorate.Protocols.Pbft;

/// <summary>Queues and forwards envelopes from the local host, clients and peers (C99 §4.1, §4.4; pbft.md §5 N1 and N2, §17 H8).</summary>
internal sealed partial class PbftCore
{
    // ---- Proposals from the local host

    private void TakeProposals(ReadOnlySpan<Proposal> proposals)
    {
        var own = new List<Envelope>();
        EnvelopeId read = default;
        foreach (ref readonly var p in proposals)
        {
            switch (p.Kind)
            {
                case ProposalKind.Command:
                    var envelope = Envelope.Read(p.Payload);
                    Invariant.That(envelope is { IsSealed: true }, "CommandsAreSealed", "a proposed command is not a signed envelope");
                    if (S.InactiveReason is null && Take(envelope!))
                        own.Add(envelope!);
                    break;
                case ProposalKind.Read or ProposalKind.Configuration when S.InactiveReason is not null || S.VoterIndex < 0 || S.StateLost:
                    _out.Answer(p.Id, AnswerKind.Busy);
                    break;
                case ProposalKind.Read:
                    // All reads of a step share one envelope, which is ordered after every operation that completed before them.
                    if (read == default)
                        read = RequestOwnEnvelope(EnvelopeKind.Read, default);
                    S.Proposals.Add(new PendingProposal(p.Id, p.Kind, read));
                    break;
                case ProposalKind.Configuration when p.Configuration is { } wanted:
                    S.Proposals.Add(
                        new PendingProposal(
                            p.Id,
                            p.Kind,
                            RequestOwnEnvelope(EnvelopeKind.Approval, new Approval(S.Electorates[^1].Number, wanted).Encode())
                        )
                    );
                    break;
                default:
                    _out.Answer(
                        p.Id,
                        AnswerKind.Refused,
                        reason: p.Kind == ProposalKind.Transfer ? "PBFT has no leadership to transfer" : "unknown kind of proposal"
                    );
                    break;
            }
        }
        Forward(own);
        TryPropose();
    }

    /// <summary>Creates an envelope for this core and sends it to the host for signing.</summary>
    private EnvelopeId RequestOwnEnvelope(EnvelopeKind kind, ReadOnlyMemory<byte> what)
    {
        var w = new ByteWriter(16 + what.Length);
        w.UInt64(S.Run);
        w.Int64(++S.LastNumber);
        w.Bytes(what.Span);
        var envelope = new Envelope(kind, S.Self.Directory, Digest.Of(w.Written), w.Written.ToArray());
        _out.Send(S.Self.Id, new Request([envelope]));
        return envelope.Id;
    }

    /// <summary>
    /// Completes the proposals that wait for an ordered envelope. A read gets the slot as its position. For a membership change, only this
    /// member's approval is complete; the state machine determines the outcome.
    /// </summary>
    private void AnswerOrdered(EnvelopeId id, long slot)
    {
        if (id.Origin != S.Self.Directory)
            return;
        for (int i = S.Proposals.Count - 1; i >= 0; i--)
        {
            var p = S.Proposals[i];
            if (p.Envelope != id)
                continue;
            S.Proposals.RemoveAt(i);
            if (p.Kind == ProposalKind.Read)
                _out.Answer(p.Proposal, AnswerKind.ReadAt, slot);
            else
                _out.Answer(p.Proposal, AnswerKind.Done);
        }
    }

    // ---- Requests from any sender

    private void OnRequest(Sender from, Request m)
    {
        var own = new List<Envelope>();
        foreach (var e in m.Envelopes)
            if (e.IsSealed && Take(e) && from.Id == S.Self.Id)
                own.Add(e);
        Forward(own);
        TryPropose();
    }

    private bool Take(Envelope envelope)
    {
        if (envelope.Length > _options.MaxEnvelopeBytes)
            return false;
        bool own = envelope.Origin == S.Self.Directory; // MayPropose already limits local envelopes
        if (!S.Queues.Add(envelope, S.CountedNow, own ? long.MaxValue : _options.MaxOriginBytes))
            return false;
        while (S.Queues.Bytes > _options.MaxWaitingBytes && S.Queues.Count > 1)
        {
            Rules.Reached(Rule.PbftFloodDropped);
            S.Queues.DropNewestOfTheFullest();
        }
        return true;
    }

    /// <summary>N2: forwards local envelopes to the primary.</summary>
    private void Forward(List<Envelope> own)
    {
        if (own.Count == 0 || S.IsPrimary || !S.Active || S.Primary == default)
            return;
        Rules.Reached(Rule.PbftForwarded);
        _out.Send(S.Primary.Id, new Request([.. own]));
    }

    /// <summary>Resends unassigned local envelopes to the primary, which may not have received them.</summary>
    private void ForwardAgain()
    {
        var own = new List<Envelope>();
        foreach (var queue in S.Queues.Origins)
            if (queue.Origin == S.Self.Directory)
                foreach (var w in queue.Waiting)
                    if (!w.Assigned)
                        own.Add(w.Envelope);
        Forward(own);
    }

    /// <summary>
    /// Sends up to one batch of an origin's queue to all voters once its head has waited for half the timeout. All replicas then complain
    /// if the primary keeps ignoring it (pbft.md §17 H8). Returns true if an envelope was passed over.
    /// </summary>
    private bool SpreadOldRequests(long timeout)
    {
        // Behind a stable checkpoint, this replica cannot tell what was executed. Resent envelopes would be ordered again and the others
        // would move further ahead (seed 736).
        if (S.Log.Last < S.Low)
            return false;
        bool passedOver = false;
        foreach (var queue in S.Queues.Origins)
        {
            long waited = S.CountedNow - queue.HeadSince;
            queue.IsSlow |= waited >= timeout;
            passedOver |= waited >= timeout && IsPassedOver(queue, timeout);
            bool spreads = waited >= timeout / 2 && !queue.Spread;
            Mutants.Swap(Mutant.PbftRequestsNotSpread, ref spreads, false);
            if (!spreads)
                continue;
            queue.Spread = true;
            // Allow for envelopes that the primary received first, including those that were sent only to it.
            queue.DueAt = S.Queues.Executed + S.Queues.Count + S.Electorate.Voters.Length;
            Rules.Reached(Rule.PbftSpread);
            var request = new Request(FirstOf(queue));
            foreach (var voter in S.Electorate.Voters)
                if (voter != S.Self)
                    _out.Send(voter.Id, request);
        }
        return passedOver;
    }

    /// <summary>
    /// Distinguishes a faulty primary from overload, which a view change would not fix (seed 1096). An envelope is passed over if others
    /// overtook it, if nothing was executed, or if its queue has been late for several timeouts.
    /// </summary>
    private bool IsPassedOver(OriginQueue queue, long timeout) =>
        S.Queues.Executed >= queue.DueAt
        || S.CountedNow - Math.Max(S.ViewSince, S.Queues.ExecutedAt) >= timeout
        || S.CountedNow - queue.SlowSince >= MaxTimeoutFactor * timeout;

    private const int MaxTimeoutFactor = 8;

    /// <summary>
    /// Returns up to one batch from the head of a queue. A failed origin cannot forward its own envelopes, and relaying them one at a time
    /// would be too slow.
    /// </summary>
    private Envelope[] FirstOf(OriginQueue queue)
    {
        long bytes = 0;
        var first = new List<Envelope>();
        foreach (var w in queue.Waiting)
        {
            bytes += w.Envelope.Length;
            if (first.Count > 0 && bytes > _options.MaxBatchBytes)
                break;
            first.Add(w.Envelope);
        }
        return [.. first];
    }
}
