using Quorate.Protocols.AtomicCommit;

namespace Quorate.Simulation.Atomic;

/// <summary>
/// A simulated database that holds one member's part of each transaction and runs independently of that member. It processes requests in
/// order, each after a delay. Unprepared work is lost with the connection; prepared work stays until the outcome arrives.
/// </summary>
internal sealed class CommitResource(CommitWorld world, CommitNode node, ulong seed)
{
    private const long WorkMicros = 3_000_000;

    private readonly SortedDictionary<TransactionId, Part> _held = [];
    private readonly List<QueuedRequest> _asked = [];
    private Prng _prng = new(seed);
    private long _busyUntil;

    /// <summary>The database's part of one transaction.</summary>
    private readonly record struct Part(bool Prepared, ResourceReply Vote, long Since);

    /// <summary>A queued request and the member incarnation that sent it.</summary>
    private sealed record QueuedRequest(int Incarnation, ResourceMessage? Message);

    public int Held => _held.Count;

    /// <summary>Adds a client's unprepared work, and the vote that it will receive.</summary>
    public void Work(TransactionId id, ResourceReply vote) => _held.Add(id, new Part(false, vote, world.Schedule.NowMicros));

    /// <summary>Queues a request from the member. Null requests the list of prepared transactions.</summary>
    public void Ask(ResourceMessage? message)
    {
        var request = new QueuedRequest(node.Incarnation, message);
        _asked.Add(request);
        _busyUntil = Math.Max(_busyUntil, world.Schedule.NowMicros) + 1 + _prng.Below(world.Plan.ResourceMicros);
        world.Schedule.At(_busyUntil, () => Do(request));
    }

    /// <summary>Handles the member's crash. A random prefix of its requests still executes, without responses.</summary>
    public void Disconnect()
    {
        int done = (int)_prng.Below(_asked.Count + 1);
        _asked.RemoveRange(done, _asked.Count - done);
        Undo(p => !_asked.Exists(a => a.Message is { Command: ResourceCommand.Prepare } w && w.Id == p.Key));
    }

    /// <summary>Aborts work that was not prepared in time, which a participant may do on its own (atomic-commit.md §2.3).</summary>
    public void Scan() => Undo(p => p.Value.Since + WorkMicros < world.Schedule.NowMicros);

    private void Undo(Func<KeyValuePair<TransactionId, Part>, bool> which)
    {
        foreach (var part in _held.Where(p => !p.Value.Prepared && which(p)).ToArray())
            End(part.Key, false);
    }

    private void Do(QueuedRequest request)
    {
        if (!_asked.Remove(request))
            return;
        if (request.Message is not { } message)
        {
            foreach (var (id, _) in _held.Where(p => p.Value.Prepared).ToArray())
                Respond(request, ResourceReply.Holds, id);
            return;
        }
        bool held = _held.TryGetValue(message.Id, out var part);
        if (held && message.Command != ResourceCommand.Prepare)
            End(message.Id, commits: message.Command == ResourceCommand.Commit);
        var reply = message.Command switch
        {
            ResourceCommand.Prepare => Vote(message.Id, held, part),
            ResourceCommand.Commit => ResourceReply.Done,
            _ => held ? ResourceReply.Undone : ResourceReply.NothingHere,
        };
        Respond(request, reply, message.Id);
    }

    private ResourceReply Vote(TransactionId id, bool held, in Part part)
    {
        if (!held)
            return ResourceReply.NothingHere;
        world.Global.Voted(node.Self, id, part.Vote);
        if (part.Vote == ResourceReply.Yes && !part.Prepared)
            _held[id] = part with { Prepared = true, Since = world.Schedule.NowMicros };
        else if (part.Vote == ResourceReply.No)
            End(id, false);
        else if (part.Vote == ResourceReply.ReadOnly)
            _held.Remove(id);
        return part.Vote;
    }

    private void End(TransactionId id, bool commits)
    {
        _held.Remove(id, out var part);
        double held = (world.Schedule.NowMicros - part.Since) / 1000.0;
        if (part.Prepared)
            node.Log($"{id} {(commits ? "committed" : "undone")}, {held:0.0} ms after it was prepared");
        world.Global.Ended(node.Self, id, commits);
    }

    private void Respond(QueuedRequest request, ResourceReply reply, TransactionId id)
    {
        if (request.Incarnation == node.Incarnation)
            node.Notify(ResourceMessage.Of(reply, id));
    }
}
