using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.CasPaxos;

/// <summary>The base class of CASPaxos messages about one register. The <see cref="Sender"/> is passed separately.</summary>
internal abstract class RegisterMessage(string key) : ProtocolMessage
{
    public string Key { get; } = key;
}

/// <summary>Phase 1a (CAS §2.2). It is sent after the proposer's own promise is durable.</summary>
internal sealed class RegisterPrepare(string key, Ballot ballot, long age) : RegisterMessage(key)
{
    public Ballot Ballot { get; } = ballot;
    public long Age { get; } = age;
}

/// <summary>Phase 1b, with the acceptor's last vote. It is sent after the promise is durable.</summary>
internal sealed class RegisterPromise(string key, Ballot ballot, Ballot accepted, Payload state) : RegisterMessage(key)
{
    public Ballot Ballot { get; } = ballot;
    public Ballot Accepted { get; } = accepted;
    public Payload State { get; } = state;
}

/// <summary>Phase 2a, with the state that the change function produced.</summary>
internal sealed class RegisterAccept(string key, Ballot ballot, Payload state, Ballot next, long age) : RegisterMessage(key)
{
    public Ballot Ballot { get; } = ballot;
    public Payload State { get; } = state;

    /// <summary>The ballot promised along with the vote for the proposer's next change, or none (CAS §2.2.1).</summary>
    public Ballot Next { get; } = next;
    public long Age { get; } = age;
}

/// <summary>Phase 2b. It is sent after the vote is durable.</summary>
internal sealed class RegisterVote(string key, Ballot ballot) : RegisterMessage(key)
{
    public Ballot Ballot { get; } = ballot;
}

/// <summary>
/// Rejects a ballot because a higher one was promised or the proposer's age is too low. It always includes <see cref="Promised"/>, which
/// may be lower in the second case, so that the proposer can catch up (paxos.md, bug 18).
/// </summary>
internal sealed class RegisterConflict(string key, Ballot ballot, Ballot promised) : RegisterMessage(key)
{
    public Ballot Ballot { get; } = ballot;
    public Ballot Promised { get; } = promised;
}

/// <summary>Requests an acceptor's last vote without a promise or a write (paxos.md §3.4).</summary>
internal sealed class RegisterQuery(string key, long epoch, long token) : RegisterMessage(key)
{
    public long Epoch { get; } = epoch;

    /// <summary>The reader's token. It is never reused, because a reply to an earlier query may be stale.</summary>
    public long Token { get; } = token;
}

/// <summary>Reports an acceptor's last vote. It is sent after that vote is durable.</summary>
internal sealed class RegisterReport(string key, long token, Ballot accepted, Payload state) : RegisterMessage(key)
{
    public long Token { get; } = token;
    public Ballot Accepted { get; } = accepted;
    public Payload State { get; } = state;
}

/// <summary>The steps of collecting a deleted register (CAS §3.1), in order.</summary>
internal enum CollectStep : byte
{
    /// <summary>Checks that all members are available. Nothing is written until they are.</summary>
    Ask = 1,

    /// <summary>Every proposer drops its cached ballot, raises its floor above the confirmed ballot, and increments its age.</summary>
    Age = 2,

    /// <summary>Every acceptor starts rejecting messages with lower ages.</summary>
    Fence = 3,

    /// <summary>Every acceptor erases the register if it still holds the confirmed tombstone.</summary>
    Erase = 4,

    /// <summary>The collector runs an identity change for which all acceptors must vote. This step follows Ask and is never sent.</summary>
    Confirm = 5,
}

/// <summary>Asks every member to perform one collection step. The next step starts when all have replied.</summary>
internal sealed class CollectRequest(
    string key,
    long epoch,
    long token,
    CollectStep step,
    Ballot confirmed,
    (ReplicaId Id, long Age)[] ages
) : RegisterMessage(key)
{
    public long Epoch { get; } = epoch;

    /// <summary>The collector's token, which is never reused.</summary>
    public long Token { get; } = token;
    public CollectStep Step { get; } = step;

    /// <summary>The ballot in which every acceptor voted for the deletion.</summary>
    public Ballot Confirmed { get; } = confirmed;

    /// <summary>For the Fence step, the minimum age to accept from each proposer.</summary>
    public (ReplicaId Id, long Age)[] Ages { get; } = ages;
}

/// <summary>Reports that a collection step is complete and durable.</summary>
internal sealed class CollectReply(string key, long token, CollectStep step, long age) : RegisterMessage(key)
{
    public long Token { get; } = token;
    public CollectStep Step { get; } = step;

    /// <summary>For the Age step, the sender's new age.</summary>
    public long Age { get; } = age;
}

/// <summary>
/// Announces the newest epoch that the sender knows. It is sent when a link comes up, on entering an epoch, and in reply to a request from
/// another epoch. The epoch is already decided, so the receiver can adopt it.
/// </summary>
internal sealed class EpochTold(Epoch epoch) : RegisterMessage(CasPaxos.Epoch.Key)
{
    public Epoch Epoch { get; } = epoch;
}

/// <summary>Requests the ballots of an acceptor's last votes for the registers after a given key (CAS §2.3).</summary>
internal sealed class RescanRequest(long epoch, long token, string after) : RegisterMessage(CasPaxos.Epoch.Key)
{
    public long Epoch { get; } = epoch;

    /// <summary>The requester's token, which is never reused.</summary>
    public long Token { get; } = token;

    /// <summary>The last key of the previous page, or empty for the first page.</summary>
    public string After { get; } = after;
}

/// <summary>
/// One page of a rescan, in key order. It is sent after the votes and the epoch are durable, so the sender no longer serves earlier epochs.
/// </summary>
internal sealed class RescanReply(long token, (string Key, Ballot Accepted)[] held, bool more) : RegisterMessage(CasPaxos.Epoch.Key)
{
    public long Token { get; } = token;
    public (string Key, Ballot Accepted)[] Held { get; } = held;

    /// <summary>Whether more keys follow this page.</summary>
    public bool More { get; } = more;
}
