using System.Collections.Concurrent;
using Quorate.Protocols.Pbft;

namespace Quorate.Runtime.Signatures.Cryptography;

/// <summary>Maps signers to their public keys. The event loop adds keys, and worker threads look them up.</summary>
internal sealed class KnownKeys
{
    private readonly ConcurrentDictionary<ulong, (ReplicaId Id, PublicKey Key)> _byNumber = new();

    /// <summary>Adds a key. A number keeps its first key, so that a new key with a member's number cannot impersonate it.</summary>
    public void Add(Signer signer, in PublicKey key) => _byNumber.TryAdd(signer.Directory, (signer.Id, key));

    /// <summary>
    /// Gets a signer's key, or none. An envelope identifies its origin by number alone, while a vote also has the member id.
    /// </summary>
    public PublicKey Of(Signer signer) =>
        _byNumber.TryGetValue(signer.Directory, out var known) && (signer.Id.IsNone || signer.Id == known.Id) ? known.Key : default;
}
