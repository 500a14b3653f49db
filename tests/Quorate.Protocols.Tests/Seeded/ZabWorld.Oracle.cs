using Quorate.Protocols.Zab;

namespace Quorate.Protocols.Tests.Seeded;

/// <summary>Chance in the place of the elections: an oracle that knows nothing.</summary>
internal sealed partial class ZabWorld
{
    public IElection? Oracle(ReplicaId id) => _shape.MadOracle ? new Mad(this, id) : null;

    /// <summary>While things go wrong it names anybody at any time; in a healed world the first voter that may lead (zab.md §4.3) and whose history is behind nobody's.</summary>
    private sealed class Mad(ZabWorld world, ReplicaId self) : IElection
    {
        private long _wake = Instant.Never;
        private Prng _chance = new(self.Value);
        private Electorate? _electorate;

        public Vote StartLooking(long now, in Vote own, Electorate electorate, Outbox outbox)
        {
            _electorate = electorate;
            _wake = now + 1_000 + _chance.Below(40_000);
            return Vote.None;
        }

        public Vote Wake(long now, Outbox outbox)
        {
            if (now < _wake)
                return Vote.None;
            _wake = Instant.Never;
            var named = world.Healed ? world.Best(self, _electorate!) : world.Nodes[_chance.Below(world.Nodes.Length)];
            if (named is not null)
                return new Vote(named.Id, named.Core.State.End);
            _wake = now + 20_000;
            return Vote.None;
        }

        public Vote Receive(long now, in Sender from, ElectionMessage message, Outbox outbox) => Vote.None;

        public void OnLeaderFound(ReplicaId leader, ulong epoch, in LogEnd end) =>
            _wake = world.Healed || _chance.Chance(0.7) ? Instant.Never : _wake;

        public void OnLinkUp(ReplicaId peer, Outbox outbox) { }

        public Vote CurrentVote => Vote.None;
        public long NextWake => _wake;

        public IElection Copy() => (IElection)MemberwiseClone();

        public void AddTo(ref Fingerprint print) => print.Add(_wake != Instant.Never);
    }

    private ZabNode? Best(ReplicaId asker, Electorate electorate)
    {
        var rules = Node(asker).Core.State;
        ZabNode? best = null;
        foreach (var node in Nodes)
            if (
                node.Up
                && node.Mark.Count == 0
                && electorate.MayLead(node.Id)
                && (rules.Configuration.IsVoter(node.Id, node.Directory) || rules.Outgoing?.IsVoter(node.Id, node.Directory) == true)
                && (best is null || best.Core.State.End.IsBehind(node.Core.State.End))
            )
                best = node;
        return best;
    }
}
