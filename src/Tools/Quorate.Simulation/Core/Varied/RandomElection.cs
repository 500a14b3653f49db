using Quorate.Protocols.Zab;

namespace Quorate.Simulation.Core;

/// <summary>
/// Replaces ZAB's election with one that names any node at any time, which must not affect safety. After healing, it names the first voter
/// that may lead (zab.md §4.3) and has the most recent history.
/// </summary>
internal sealed class RandomElection(CoreWorld world, CoreNode self) : IElection
{
    private Prng _prng = new(world.NextSeed());
    private Electorate? _electorate;

    public Vote CurrentVote => Vote.None;

    public long NextWake { get; private set; } = Instant.Never;

    public Vote StartLooking(long now, in Vote own, Electorate electorate, Outbox outbox)
    {
        _electorate = electorate;
        NextWake = now + 1_000 + _prng.Below(40_000);
        return Vote.None;
    }

    public Vote Wake(long now, Outbox outbox)
    {
        if (now < NextWake)
            return Vote.None;
        var named = world.Healed ? Best() : world.NodeAt(1 + (int)_prng.Below(world.NodeCount));
        NextWake = named is null ? now + 20_000 : Instant.Never;
        return named is null ? Vote.None : new Vote(named.Self, named.Alive ? StateOf(named).End : default);
    }

    public Vote Receive(long now, in Sender from, ElectionMessage message, Outbox outbox) => Vote.None;

    public void OnLeaderFound(ReplicaId leader, ulong epoch, in LogEnd end)
    {
        if (world.Healed || _prng.Chance(0.7))
            NextWake = Instant.Never;
    }

    public void OnLinkUp(ReplicaId peer, Outbox outbox) { }

    public IElection Copy() => (IElection)MemberwiseClone();

    public void AddTo(ref Fingerprint print) => print.Add(NextWake != Instant.Never);

    private static ZabState StateOf(CoreNode node) => ((ZabCore)node.Core).State;

    private CoreNode? Best()
    {
        CoreNode? best = null;
        foreach (var node in world.Nodes)
            if (MayLead(node) && (best is null || StateOf(best).End.IsBehind(StateOf(node).End)))
                best = node;
        return best;
    }

    private bool MayLead(CoreNode node)
    {
        var own = StateOf(self);
        bool votes = own.Configuration.IsVoter(node.Self, node.Directory) || own.Outgoing?.IsVoter(node.Self, node.Directory) == true;
        return votes && node.IsUnmarked && _electorate!.MayLead(node.Self);
    }
}
