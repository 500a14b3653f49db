namespace Quorate.Protocols.Pbft;

/// <summary>An unverified signature of a member (ID and directory) or of a direct client (key number, without an ID).</summary>
internal readonly record struct SignatureClaim(Signer By, Digest Signed, ReadOnlyMemory<byte> Signature)
{
    /// <summary>The verification key, if the signed data includes one. Otherwise the key of <see cref="By"/> is used.</summary>
    public PublicKey Key { get; init; }
}

/// <summary>
/// Signature operations that the host performs for the core (pbft.md §5.2). The host verifies each distinct signature of an incoming
/// message off the event loop and drops the message if any is invalid. It also signs the core's outgoing messages, including those to
/// itself.
/// </summary>
internal static class SignatureClaims
{
    /// <summary>
    /// Collects the signatures that must be verified before the core receives a message. Returns false if the message is invalid regardless
    /// of them, for example because a body does not match its digest.
    /// </summary>
    public static bool Collect(ProtocolMessage message, in Digest domain, List<SignatureClaim> into)
    {
        switch (message)
        {
            case Assignment m:
                Add(m.Order, domain, into);
                return AddEnvelopes(m.Batch.Envelopes, domain, into);
            case Signed<Prepare> m:
                Add(m, domain, into);
                break;
            case Signed<Commit> m:
                Add(m, domain, into);
                break;
            case Signed<Checkpoint> m:
                Add(m, domain, into);
                break;
            case Signed<ViewChange> m:
                AddChange(m, domain, into);
                break;
            case Signed<NewView> m:
                Add(m, domain, into);
                foreach (var c in m.Statement.Changes)
                    AddChange(c, domain, into);
                foreach (var o in m.Statement.Orders)
                    Add(o, domain, into);
                break;
            case Request m:
                return AddEnvelopes(m.Envelopes, domain, into);
            case ClientRequest m:
                return AddEnvelopes([m.Envelope], domain, into);
            case Body m:
                return AddEnvelopes(m.Batch.Envelopes, domain, into);
            case Decisions m:
                foreach (var d in m.Entries)
                {
                    AddAll(new Commit(d.Certificate.View, d.Certificate.Slot, d.Certificate.Digest), d.Certificate.Seals, domain, into);
                    if (!AddEnvelopes(d.Batch.Envelopes, domain, into))
                        return false;
                }
                break;
            case StableCheckpoint m:
                AddAll(new Checkpoint(m.State), m.Seals, domain, into);
                break;
        }
        return true;
    }

    private static void Add<T>(Signed<T> m, in Digest domain, List<SignatureClaim> into)
        where T : Statement => into.Add(new SignatureClaim(m.By, m.Statement.SignedDigest(domain), m.Seal.Signature));

    private static void AddAll(Statement statement, Seal[] seals, in Digest domain, List<SignatureClaim> into)
    {
        var signed = statement.SignedDigest(domain);
        foreach (var s in seals)
            into.Add(new SignatureClaim(s.By, signed, s.Signature));
    }

    private static void AddChange(Signed<ViewChange> m, in Digest domain, List<SignatureClaim> into)
    {
        Add(m, domain, into);
        if (m.Statement.Stable is { } stable)
            AddAll(new Checkpoint(stable.State), stable.Seals, domain, into);
        foreach (var p in m.Statement.Prepared)
        {
            AddAll(new PrePrepare(p.View, p.Slot, p.Digest), [p.Primary], domain, into);
            AddAll(new Prepare(p.View, p.Slot, p.Digest), p.Backups, domain, into);
        }
    }

    private static bool AddEnvelopes(Envelope[] envelopes, in Digest domain, List<SignatureClaim> into)
    {
        foreach (var e in envelopes)
        {
            if (Digest.Of(e.Body.Span) != e.Digest)
                return false;
            PublicKey key = default;
            if (e.Kind == EnvelopeKind.Direct)
            {
                key = ClientOperation.Read(e.Body)?.Key ?? default;
                if (key.IsNone || key.Number != e.Origin)
                    return false;
            }
            into.Add(new SignatureClaim(new Signer(default, e.Origin), e.SignedDigest(domain), e.Signature) { Key = key });
        }
        return true;
    }

    /// <summary>Returns whether the message needs no further signature from this member.</summary>
    public static bool IsSealed(ProtocolMessage message) =>
        message switch
        {
            Assignment m => m.Order.Seal.IsSealed,
            Signed<Prepare> m => m.Seal.IsSealed,
            Signed<Commit> m => m.Seal.IsSealed,
            Signed<Checkpoint> m => m.Seal.IsSealed,
            Signed<ViewChange> m => m.Seal.IsSealed,
            Signed<NewView> m => m.Seal.IsSealed,
            Request m => Array.TrueForAll(m.Envelopes, static e => e.IsSealed),
            ClientRequest m => m.Envelope.IsSealed,
            _ => true,
        };

    /// <summary>Returns the message with signatures added to all statements that the core left unsigned.</summary>
    public static ProtocolMessage Sign(ProtocolMessage message, in Digest domain, Func<Digest, ReadOnlyMemory<byte>> sign)
    {
        switch (message)
        {
            case Assignment m:
                return new Assignment(Sign(m.Order, domain, sign), m.Batch);
            case Signed<Prepare> m:
                return Sign(m, domain, sign);
            case Signed<Commit> m:
                return Sign(m, domain, sign);
            case Signed<Checkpoint> m:
                return Sign(m, domain, sign);
            case Signed<ViewChange> m:
                return Sign(m, domain, sign);
            case Signed<NewView> m when !m.Seal.IsSealed:
                var orders = new Signed<PrePrepare>[m.Statement.Orders.Length];
                for (int i = 0; i < orders.Length; i++)
                    orders[i] = Sign(m.Statement.Orders[i], domain, sign);
                return Sign(new Signed<NewView>(new NewView(m.Statement.View, m.Statement.Changes, orders), m.Seal), domain, sign);
            case Request m:
                var envelopes = new Envelope[m.Envelopes.Length];
                for (int i = 0; i < envelopes.Length; i++)
                    envelopes[i] = Sign(m.Envelopes[i], domain, sign);
                return new Request(envelopes);
            case ClientRequest m:
                return new ClientRequest(Sign(m.Envelope, domain, sign), m.InFull);
            default:
                return message;
        }
    }

    public static Envelope Sign(Envelope e, in Digest domain, Func<Digest, ReadOnlyMemory<byte>> sign) =>
        e.IsSealed ? e : new Envelope(e.Kind, e.Origin, e.Digest, e.Body, sign(e.SignedDigest(domain)));

    private static Signed<T> Sign<T>(Signed<T> m, in Digest domain, Func<Digest, ReadOnlyMemory<byte>> sign)
        where T : Statement =>
        m.Seal.IsSealed ? m : new Signed<T>(m.Statement, m.Seal with { Signature = sign(m.Statement.SignedDigest(domain)) });
}
