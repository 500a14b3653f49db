using Quorate.Protocols.Pbft;
using Quorate.Runtime.Signatures;

namespace Quorate.Runtime.Certified;

/// <summary>Verifies all signatures in a peer's message (<see cref="SignatureClaims"/>) before the core sees it.</summary>
internal sealed class VerifyMessageWork(Sender from, ProtocolMessage message, Digest domain) : SignatureWork
{
    public Sender From { get; } = from;
    public ProtocolMessage Message { get; } = message;
    public bool IsValid { get; private set; }
    public override bool IsSmall =>
        Message
            is Signed<Prepare>
                or Signed<Commit>
                or Signed<Checkpoint>
                or Status
                or Assignment { Batch.Envelopes.Length: <= 2 }
                or Request { Envelopes.Length: <= 2 };

    public override void Run(IKeys keys)
    {
        var claims = new List<SignatureClaim>();
        IsValid = SignatureClaims.Collect(Message, domain, claims) && VerifyAll(claims, keys);
    }

    internal static bool VerifyAll(List<SignatureClaim> claims, IKeys keys) =>
        claims.TrueForAll(c => c.Key.IsNone ? keys.Verify(c) : keys.Verify(c, c.Key));
}

/// <summary>Verifies a batch of requests from direct clients, each one independently.</summary>
internal sealed class VerifyRequestsWork(DirectConnection from, List<ClientRequest> requests, Digest domain) : SignatureWork
{
    public DirectConnection From { get; } = from;
    public int Count => requests.Count;
    public List<ClientRequest> ValidRequests { get; } = [];
    public override bool IsSmall => requests.Count <= 2;

    public override void Run(IKeys keys)
    {
        var claims = new List<SignatureClaim>();
        foreach (var request in requests)
        {
            claims.Clear();
            if (SignatureClaims.Collect(request, domain, claims) && VerifyMessageWork.VerifyAll(claims, keys))
                ValidRequests.Add(request);
        }
    }
}

/// <summary>Signs a message of the local core once for all of its receivers.</summary>
internal sealed class SignWork(ProtocolMessage message, Digest domain) : SignatureWork
{
    public ProtocolMessage Message { get; } = message;

    /// <summary>Gets the receivers. Only the event loop uses this list, and it may grow during signing.</summary>
    public List<ReplicaId> To { get; } = [];
    public ProtocolMessage? Signed { get; private set; }

    /// <summary>Gets or sets whether the result has returned to the event loop, so that later receivers get it immediately.</summary>
    public bool IsTaken { get; set; }
    public override bool IsSmall => Message is not Signed<NewView>;

    public override void Run(IKeys keys) => Signed = SignatureClaims.Sign(Message, domain, digest => keys.Sign(digest));
}

/// <summary>Signs the commands of one turn as a single envelope (pbft.md §17 H2).</summary>
internal sealed class EnvelopeWork(byte[] commands, Digest domain) : SignatureWork
{
    public Payload Envelope { get; private set; }
    public override bool IsSmall => true;

    public override void Run(IKeys keys)
    {
        var envelope = new Envelope(EnvelopeKind.Request, keys.Own.Directory, Digest.Of(commands), commands);
        Envelope = SignatureClaims.Sign(envelope, domain, digest => keys.Sign(digest)).ToPayload();
    }
}
