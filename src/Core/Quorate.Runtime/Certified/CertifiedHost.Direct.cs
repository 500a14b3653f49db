using Quorate.Protocols.Pbft;
using Quorate.Transport;

namespace Quorate.Runtime.Certified;

/// <summary>
/// Serves direct clients (C99 §4.1; pbft.md §7), which send signed requests to every member and accept f + 1 matching replies.
/// </summary>
internal sealed partial class CertifiedHost
{
    /// <summary>Every member sends results up to this size in full, so that one silent member does not cost a second request.</summary>
    private const int ShortResult = 256;

    private static readonly PbftCodec s_messages = new();
    private readonly SortedDictionary<ulong, Asker> _askers = []; // by client

    /// <summary>
    /// The connection that first delivered a client's latest operation. Any member can replay the operation on its own connection, and must
    /// not divert the reply that way. Later connections are answered when they retry.
    /// </summary>
    private readonly record struct Asker(DirectConnection Connection, long Sequence, bool InFull);

    /// <summary>Gets the link keys. Without them, replies cannot be authenticated and direct clients are disconnected.</summary>
    public ILinkKeys? Links { get; init; }

    internal Signer Self => new(_self.Id, _self.Directory);
    internal Digest Domain => _domain;

    internal ProtocolMessage? Decode(ReadOnlySpan<byte> message) => s_messages.Decode(message, _chunks, default);

    internal static void Encode(ProtocolMessage message, ByteWriter into) => s_messages.Encode(message, into);

    internal void Verify(VerifyRequestsWork work) => _signatures.Submit(work);

    internal void Forget(DirectConnection connection)
    {
        foreach (ulong client in connection.Clients)
            if (_askers.GetValueOrDefault(client).Connection == connection)
                _askers.Remove(client);
    }

    private void OnAsked(VerifyRequestsWork work)
    {
        work.From.Verified(work.Count);
        if (work.ValidRequests.Count < work.Count)
            work.From.Disconnect(); // each invalid signature costs a verification (AA §4.1)
        var fresh = new List<Envelope>();
        foreach (var request in work.ValidRequests)
        {
            var envelope = request.Envelope;
            if (ClientOperation.Read(envelope.Body) is not { Operation.Length: > 0 } asked)
                continue;
            var known = _state.Clients.Find(envelope.Origin);
            if (known is null || asked.Sequence > known.Sequence)
            {
                if (_core.State.Queues.ExecutedIn(envelope.Id) is > 0 and var slot && slot <= _sessions.AppliedIndex)
                {
                    // no result is kept without a session, and an executed request is not ordered again soon
                    Answer(work.From, request.InFull, envelope.Origin, asked.Sequence, DirectSessions.NoSession(slot));
                    continue;
                }
                fresh.Add(envelope);
                bool isFirst =
                    !_askers.TryGetValue(envelope.Origin, out var first)
                    || first.Connection == work.From
                    || first.Sequence < asked.Sequence;
                Mutants.Swap(Mutant.PbftAnswersWhoAskedLast, ref isFirst, true);
                if (isFirst)
                    _askers[envelope.Origin] = new Asker(work.From, asked.Sequence, request.InFull);
                work.From.Clients.Add(envelope.Origin);
            }
            else if (asked.Sequence == known.Sequence) // a retry is not ordered again (C99 §4.1)
                Answer(work.From, request.InFull, envelope.Origin, known.Sequence, _state.Clients.Again(known, asked));
        }
        if (fresh.Count > 0 && Status.MayPropose > 0)
            Receive(Sender.Host, new Request([.. fresh]));
    }

    private void Answer(ulong client, long sequence, byte[] result)
    {
        if (_askers.TryGetValue(client, out var asker))
            Answer(asker.Connection, asker.InFull, client, sequence, result);
    }

    private void Answer(DirectConnection to, bool inFull, ulong client, long sequence, byte[] result)
    {
        if (_core.AnswersIn(_state.Membership, _sessions.AppliedIndex) is not { } configuration)
            return;
#if MUTANTS
        if (Mutants.IsByzantine)
            result = ByzantineSender.Corrupt(result);
#endif
        to.Send(new Reply(sequence, Digest.Of(result), inFull || SendsFullResult(sequence, result) ? result : null, client, configuration));
    }

    private bool SendsFullResult(long number, byte[] result)
    {
        var voters = _core.State.Electorate.Voters;
        return result.Length <= ShortResult || voters.Length == 0 || voters[(int)((ulong)number % (ulong)voters.Length)] == Self;
    }

    /// <summary>Answers an unordered read from the local state immediately, or declines it (pbft.md §7.5).</summary>
    /// <param name="bytes">The number of bytes that were examined.</param>
    internal Reply Read(ClientRead read, out int bytes)
    {
        bytes = read.Query.Length;
        long applied = _sessions.AppliedIndex;
        if (
            IsBusy
            || _core.ReadsIn(_state.Membership, applied) is not { } configuration
            || _state.Clients.Read(read.Query.Span) is not { } result
        )
            return new Reply(read.Number, default, null, read.Client, _state.Membership.ElectorateAt(applied)?.Number ?? 0);
#if MUTANTS
        if (Mutants.IsByzantine)
            result = ByzantineSender.Corrupt(result);
#endif
        bytes += result.Length;
        return new Reply(read.Number, Digest.Of(result), SendsFullResult(read.Number, result) ? result : null, read.Client, configuration);
    }
}
