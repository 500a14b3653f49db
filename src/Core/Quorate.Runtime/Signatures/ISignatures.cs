using Quorate.Protocols.Pbft;

namespace Quorate.Runtime.Signatures;

/// <summary>Signs with this member's private key and verifies with the known public keys. Each instance is used by one thread.</summary>
internal interface IKeys
{
    /// <summary>Gets the identity under which this member signs.</summary>
    Signer Own { get; }

    /// <summary>Signs a digest that already covers the domain and the message kind.</summary>
    ReadOnlyMemory<byte> Sign(in Digest signed);

    /// <summary>Verifies a signature with the signer's registered key. Returns false for an unknown signer.</summary>
    bool Verify(in SignatureClaim claim);

    /// <summary>
    /// Verifies a signature with the specified key, such as the one that a direct client presents when it opens its session.
    /// </summary>
    bool Verify(in SignatureClaim claim, in PublicKey key);
}

/// <summary>
/// A signing or verification task. It is submitted on the event loop, runs on a worker, and returns to the event loop. Run may access only
/// the task's own fields and the keys.
/// </summary>
internal abstract class SignatureWork
{
    public abstract void Run(IKeys keys);

    /// <summary>Gets a value indicating whether the task is cheap enough to run on an idle event loop.</summary>
    public virtual bool IsSmall => false;
}

/// <summary>
/// The I/O interface for signatures (pbft.md §17 H11; docs/internals/decisions/0054), which at 15 to 60 microseconds each are too slow for
/// the event loop. In production, worker threads run the tasks. In simulation, the scheduler does, with signatures that a Byzantine member
/// cannot forge.
/// </summary>
internal interface ISignatures
{
    /// <summary>
    /// Registers a signer's key for later tasks: a member by id and directory, a direct client by its key's number. A number keeps its
    /// first key.
    /// </summary>
    void AddKey(Signer signer, PublicKey key);

    void Submit(SignatureWork work);

    /// <summary>Takes finished work in submission order, so that the messages of a link stay ordered.</summary>
    bool TryComplete(out SignatureWork work);
}
