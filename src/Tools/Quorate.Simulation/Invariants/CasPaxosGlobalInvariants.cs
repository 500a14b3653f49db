using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.Paxos;
using Quorate.Protocols.Quorums;

namespace Quorate.Simulation.Invariants;

/// <summary>Gives the invariant checker access to the durable state of simulated replicas.</summary>
internal interface ICasPaxosWitness
{
    /// <summary>Returns the acceptor state that would survive a crash now, or null if the member does not hold the register.</summary>
    Acceptor? DurableAcceptor(ReplicaId id, string key);

    /// <summary>
    /// Returns a member's last durable vote in a directory. It is none if the member lacks the register, and null if the directory is
    /// permanently lost and can no longer vote.
    /// </summary>
    Ballot? HeldBy(ReplicaId id, ulong directory, string key);
}

/// <summary>
/// Checks the global invariants of paxos.md §10 against a history of all proposed states and durable votes. The simulator reports sent
/// messages, durable records, requests and results.
/// </summary>
internal sealed class CasPaxosGlobalInvariants(
    ICasPaxosWitness witness,
    ClusterConfiguration formed,
    long epochRounds = Limits.RegisterEpochRounds
)
{
    /// <summary>A state that was proposed in some ballot.</summary>
    private readonly record struct Proposed(uint Checksum, RegisterState State);

    private Dictionary<(string Key, Ballot Ballot), Proposed> _proposed = [];
    private Dictionary<(string Key, Ballot Ballot), PromiseTally> _promises = [];
    private Dictionary<(string Key, Ballot Ballot), VoteTally> _votes = [];
    private Dictionary<(ReplicaId Id, ulong Directory, string Key), Ballot> _promised = [];
    private Dictionary<(ReplicaId Id, ulong Directory, string Key), Ballot> _erased = [];
    private Dictionary<string, Ballot> _collected = [];
    private SortedDictionary<string, (Ballot Ballot, RegisterState State)> _chosen = new(StringComparer.Ordinal);
    private Dictionary<(string Key, long Version), RegisterState> _versions = [];
    private Dictionary<(string Key, ulong Client, long Sequence), List<long>> _origins = [];
    private Dictionary<string, (long Version, bool Live)> _acknowledged = [];
    private Dictionary<string, long> _deleted = [];
    private Dictionary<long, Epoch> _epochs = new() { [0] = new Epoch(0, formed) };
    private ulong _facts;

    /// <summary>The total number of tombstones that acceptors have erased.</summary>
    public long Erasures { get; private set; }

    /// <summary>The newest epoch that any replica has entered.</summary>
    public Epoch Newest { get; private set; } = new(0, formed);

    /// <summary>Copies the history, for explorations that branch.</summary>
    public CasPaxosGlobalInvariants Copy() =>
        new(witness, formed, epochRounds)
        {
            _proposed = new(_proposed),
            _promises = new(_promises),
            _votes = new(_votes),
            _promised = new(_promised),
            _erased = new(_erased),
            _collected = new(_collected),
            _chosen = new(_chosen, StringComparer.Ordinal),
            _versions = new(_versions),
            _origins = new(_origins),
            _acknowledged = new(_acknowledged),
            _deleted = new(_deleted),
            _epochs = new(_epochs),
            Newest = Newest,
            Erasures = Erasures,
            _facts = _facts,
        };

    /// <summary>Adds a hash of the recorded facts that does not depend on their order.</summary>
    public void AddTo(ref Fingerprint print) => print.Add(_facts);

    private void Fact(int what, string key, long a, long b = 0, long c = 0)
    {
        var fact = new Fingerprint();
        fact.Add(what);
        foreach (char ch in key)
            fact.Add((ulong)ch);
        fact.Add(a);
        fact.Add(b);
        fact.Add(c);
        _facts += fact.Value;
    }

    private ClusterConfiguration MembersOf(Ballot ballot) => _epochs[ballot.Round / epochRounds].Configuration;

    private int QuorumOf(Ballot ballot) => Majorities.Of(MembersOf(ballot).VoterCount);

    /// <summary>
    /// Checks an epoch that a replica enters. Each number must identify one epoch. For QuorumsMeet (FPX), its majorities must intersect
    /// those of the previous epoch, which may still decide. Every majority that can still form must also hold each register's chosen state
    /// or a later one.
    /// </summary>
    public void Entered(Epoch epoch)
    {
        if (_epochs.TryGetValue(epoch.Number, out var known))
        {
            Invariant.That(
                known.Configuration.Members.SequenceEqual(epoch.Configuration.Members),
                "EpochUnique",
                $"epoch {epoch.Number} is {known.Configuration} and {epoch.Configuration}"
            );
            return;
        }
        Invariant.That(epoch.Number == Newest.Number + 1, "EpochsInOrder", $"epoch {epoch.Number} after {Newest.Number}");
        Invariant.That(
            AlwaysMeet(Newest.Configuration, epoch.Configuration),
            "QuorumsMeet",
            $"a majority of {Newest.Configuration} and one of {epoch.Configuration} may not intersect in epoch {epoch.Number}"
        );
        _epochs.Add(epoch.Number, epoch);
        Newest = epoch;
        Fact(7, Epoch.Key, epoch.Number);
        foreach (var (key, chosen) in _chosen)
        {
            if (!chosen.State.Live)
                continue; // a tombstone may have been collected
            int others = 0;
            foreach (var m in epoch.Configuration.Members)
                if (m.Voter && witness.HeldBy(m.Id, m.Directory, key) is { } held && held < chosen.Ballot)
                    others++;
            Invariant.That(
                others < Majorities.Of(epoch.Configuration.VoterCount),
                "QuorumsMeet",
                $"{others} of the {epoch.Configuration.VoterCount} voters of epoch {epoch.Number} ({epoch.Configuration}) know nothing of version {chosen.State.Version} of {key}, chosen in {chosen.Ballot}"
            ); // bug 16
        }
    }

    /// <summary>
    /// Returns whether all majorities of two configurations intersect. In the worst case, each majority first takes the voters that the
    /// other configuration lacks, and the two then split the shared voters.
    /// </summary>
    public static bool AlwaysMeet(ClusterConfiguration a, ClusterConfiguration b)
    {
        int both = a.Members.Count(m => m.Voter && b.IsVoter(m.Id, m.Directory));
        int ofA = Majorities.Of(a.VoterCount) - (a.VoterCount - both),
            ofB = Majorities.Of(b.VoterCount) - (b.VoterCount - both);
        return Math.Max(0, ofA) + Math.Max(0, ofB) > both;
    }

    /// <summary>Checks that the claims of an outgoing message would survive a crash now.</summary>
    public void OnSend(ReplicaId from, ulong directory, ProtocolMessage message)
    {
        switch (message)
        {
            case RegisterPromise m:
                Invariant.That(
                    witness.DurableAcceptor(from, m.Key) is { } a && a.Promised >= m.Ballot,
                    "PromiseDurable",
                    $"{from} promises {m.Ballot} of {m.Key}, durable is {witness.DurableAcceptor(from, m.Key)?.Promised}"
                ); // bug 1
                Remember(from, directory, m.Key, m.Ballot);
                break;
            case RegisterVote m:
                Invariant.That(
                    witness.DurableAcceptor(from, m.Key) is { } v && v.Accepted >= m.Ballot,
                    "VoteDurable",
                    $"{from} votes in {m.Ballot} of {m.Key}, durable is {witness.DurableAcceptor(from, m.Key)?.Accepted}"
                ); // bug 21
                break;
            case RegisterAccept m:
                OnAcceptSent(from, m.Key, m.Ballot, m.State);
                break;
        }
    }

    /// <summary>
    /// Records an acceptor's durable promise and vote, which count even if no message reports them. A null record is an erasure, and
    /// <paramref name="before"/> is the erased state. A joining member's copies count in no epoch.
    /// </summary>
    public void Recorded(ReplicaId id, ulong directory, string key, Acceptor? record, in Acceptor before)
    {
        if (record is not { } acceptor)
        {
            if (!Newest.Configuration.IsVoter(id, directory))
            {
                _promised.Remove((id, directory, key)); // a joining member starts empty (caspaxos.md, rule 14)
                return;
            }
            Invariant.That(
                before.Promised <= before.Accepted,
                "PromiseDurable",
                $"{id} erased {key} as of {before.Accepted} and forgot that it had promised {before.Promised}"
            ); // caspaxos.md, rule 10 (d)
            _erased[(id, directory, key)] = before.Accepted;
            if (before.Accepted > _collected.GetValueOrDefault(key))
                _collected[key] = before.Accepted;
            Fact(2, key, before.Accepted.Number, id.Value);
            Erasures++;
            return;
        }
        var gone = _erased.GetValueOrDefault((id, directory, key));
        Invariant.That(
            gone.IsNone || acceptor.Promised > gone,
            "NoResurrection",
            $"{id} erased {key} as of {gone}, and then took {acceptor.Promised}"
        ); // bug 18
        if (acceptor.Promised > acceptor.Accepted && MembersOf(acceptor.Promised).IsVoter(id, directory))
            Add(key, acceptor.Promised, id, acceptor);
        if (acceptor.Accepted.IsNone)
            return;
        var at = (key, acceptor.Accepted);
        // The proposer's local vote may be durable before any Accept is sent.
        if (!_proposed.ContainsKey(at))
            Propose(key, acceptor.Accepted, acceptor.Value);
        Invariant.That(
            _proposed[at].Checksum == acceptor.Value.Checksum,
            "BallotUnique",
            $"two states of {key} in ballot {acceptor.Accepted}"
        ); // bug 2
        if (MembersOf(acceptor.Accepted).IsVoter(id, directory))
            Voted(id, directory, key, acceptor.Accepted);
    }

    private void Voted(ReplicaId id, ulong directory, string key, Ballot ballot)
    {
        var votes = _votes.TryGetValue((key, ballot), out var counted) ? counted.Copy() : new VoteTally();
        if (votes.Contains(id))
            return;
        if (_promised.TryGetValue((id, directory, key), out var promised))
            Invariant.That(ballot >= promised, "NoVoteBelowPromise", $"{id} promised {promised} of {key} and votes in {ballot}"); // P1a
        votes.Add(id);
        _votes[(key, ballot)] = votes;
        Fact(1, key, ballot.Number, id.Value);
        if (votes.Count >= QuorumOf(ballot))
            Choose(key, ballot, _proposed[(key, ballot)].State);
    }

    /// <summary>Returns a register's acknowledged state at the time of a request, to be passed back with the result.</summary>
    public (long Version, bool Live) OnRequested(string key) => _acknowledged.GetValueOrDefault(key);

    /// <summary>Checks that a result is not older than any acknowledged before the request (ReadFresh).</summary>
    public void Answered(RegisterChange change, RegisterResult result, (long Version, bool Live) before)
    {
        bool writes = result.Outcome == RegisterOutcome.Done && change.Kind != ChangeKind.Read;
        bool live = writes ? change.Kind is ChangeKind.Write or ChangeKind.WriteIf : result.Version > 0;
        if (!writes && live)
            Invariant.That(
                result.Version >= before.Version,
                "ReadFresh",
                $"{change.Key}: saw version {result.Version}, acknowledged before was {before.Version}"
            );
        if (!writes && !live)
            Invariant.That(
                !before.Live || _deleted.GetValueOrDefault(change.Key) > before.Version,
                "ReadFresh",
                $"{change.Key}: saw nothing, acknowledged before was {before.Version}, and no client deleted it"
            );
        if (result.Version > _acknowledged.GetValueOrDefault(change.Key).Version)
            Acknowledge(change.Key, result.Version, live);
    }

    private void Acknowledge(string key, long version, bool live)
    {
        _acknowledged[key] = (version, live);
        Fact(3, key, version, live ? 1 : 0);
    }

    private void Remember(ReplicaId from, ulong directory, string key, Ballot ballot)
    {
        if (_promised.TryGetValue((from, directory, key), out var highest) && highest >= ballot)
            return;
        _promised[(from, directory, key)] = ballot;
        Fact(4, key, ballot.Number, from.Value);
    }

    /// <summary>Counts a promise. Tallies are replaced rather than modified, because copies of this history share them.</summary>
    private void Add(string key, Ballot ballot, ReplicaId from, in Acceptor acceptor)
    {
        var tally = _promises.TryGetValue((key, ballot), out var counted) ? counted.Copy() : new PromiseTally();
        if (!tally.Add(from, acceptor.Accepted, acceptor.Value))
            return;
        _promises[(key, ballot)] = tally;
        Fact(5, key, ballot.Number, from.Value, acceptor.Accepted.Number);
    }

    private void OnAcceptSent(ReplicaId from, string key, Ballot ballot, in Payload bytes)
    {
        Invariant.That(ballot.Owner == from, "BallotUnique", $"{from} proposes {key} in {ballot}, a foreign ballot");
        Invariant.That(
            witness.DurableAcceptor(from, key) is { } own && own.Promised >= ballot,
            "BallotUnique",
            $"{from} proposes {key} in {ballot}, above its durable promise, so a restart could reuse the ballot"
        ); // paxos.md §2
        if (_proposed.TryGetValue((key, ballot), out var other))
            Invariant.That(other.Checksum == bytes.Checksum, "BallotUnique", $"two states of {key} in ballot {ballot}"); // bug 2
        else
            Propose(key, ballot, bytes);
        var state = _proposed[(key, ballot)].State;
        Invariant.That(
            IsBound(key, ballot, state),
            "P2c",
            $"{from} proposes version {state.Version} of {key} in {ballot}, which follows from no quorum's promises"
        ); // PMS P2c
        if (_chosen.TryGetValue(key, out var chosen) && chosen.Ballot < ballot)
            Invariant.That(
                DescendsFrom(key, state, chosen.State),
                "ChosenStable",
                $"version {state.Version} of {key} in {ballot} does not follow from {chosen.State.Version}, chosen in {chosen.Ballot}"
            ); // P2b
    }

    /// <summary>Returns whether a quorum promised the ballot and the state is its highest reported vote or one change after it.</summary>
    private bool IsBound(string key, Ballot ballot, RegisterState state)
    {
        if (!_promises.TryGetValue((key, ballot), out var tally))
            return false;
        foreach (var candidate in tally.Given)
        {
            int quorum = 0;
            foreach (var g in tally.Given)
                if (g.Accepted <= candidate.Accepted)
                    quorum++;
            if (quorum < QuorumOf(ballot))
                continue;
            long version = candidate.Accepted.IsNone ? 0 : RegisterState.Decode(candidate.Value).Version;
            if (state.Version == version || (state.Version == ballot.Number && state.Previous == version))
                return true;
        }
        return false;
    }

    private void Propose(string key, Ballot ballot, in Payload bytes)
    {
        var state = RegisterState.Decode(bytes);
        _proposed.Add((key, ballot), new Proposed(bytes.Checksum, state));
        Fact(6, key, ballot.Number, bytes.Checksum, state.Version);
        if (state.Version != ballot.Number)
            return; // an identity change creates no version
        _versions.Add((key, state.Version), state);
        if (!state.Live)
            _deleted[key] = Math.Max(_deleted.GetValueOrDefault(key), state.Version);
        foreach (var c in state.Clients)
        {
            if (c.Version != state.Version)
                continue;
            var versions = _origins.GetValueOrDefault((key, c.Client, c.Sequence)) ?? [];
            foreach (long other in versions)
                Invariant.That(
                    !Descends(key, state, other),
                    "ExactlyOnce",
                    $"change {c.Sequence} of client {c.Client} made version {other} of {key}, and then {state.Version}"
                ); // bug 9
            _origins[(key, c.Client, c.Sequence)] = [.. versions, state.Version];
        }
    }

    private void Choose(string key, Ballot ballot, RegisterState state)
    {
        // A late vote from a disk that was unavailable; the register has since been deleted and collected.
        if (ballot <= _collected.GetValueOrDefault(key))
            return;
        if (_chosen.TryGetValue(key, out var chosen))
        {
            var (older, newer) = chosen.Ballot < ballot ? (chosen.State, state) : (state, chosen.State);
            Invariant.That(
                DescendsFrom(key, newer, older),
                "RegisterChain",
                $"versions {older.Version} and {newer.Version} of {key} were chosen, and neither follows from the other"
            ); // CAS, appendix
            if (chosen.Ballot > ballot)
                return;
        }
        _chosen[key] = (ballot, state);
    }

    /// <summary>
    /// Returns whether a state descends from another. A chain that starts from an empty register descends from any tombstone, because
    /// collection erases the link.
    /// </summary>
    private bool DescendsFrom(string key, RegisterState state, RegisterState ancestor)
    {
        if (ancestor.Version == 0)
            return true;
        var at = state;
        while (at.Version > ancestor.Version)
            if (at.Previous == 0 || !_versions.TryGetValue((key, at.Previous), out at!))
                return !ancestor.Live;
        return at.Version == ancestor.Version || (at.Version == 0 && !ancestor.Live);
    }

    private bool Descends(string key, RegisterState state, long version)
    {
        var at = state;
        while (at.Version > version)
            if (at.Previous == 0 || !_versions.TryGetValue((key, at.Previous), out at!))
                return false;
        return at.Version == version;
    }
}
