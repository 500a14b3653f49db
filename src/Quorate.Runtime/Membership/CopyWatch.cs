using System.Globalization;
using Quorate.Protocols.Quorums;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Notices a data directory that is an older copy of itself: a backup of one member that was put back, a disk that was set back, or one
/// that lost what it had called durable (storage.md §6.3). Such a member has forgotten promises that others count on.
/// <code>
/// 1. Every member says how often its directory was started, in which life of a process, how far its journal had come when that began,
/// and how far it is now.
/// 2. The others write that down, and say so. Whoever knows of more than the directory began with says that instead, and believes
/// nothing that this member says.
/// 3. A member that starts takes part in nothing before so many have written it down that every quorum with it has one of them, or
/// PatienceMicros have passed.
/// 4. An older copy takes part in nothing. When the others can go on without it, it begins anew as an empty directory; else it waits,
/// and says what an operator can do.
/// </code>
/// What is left: a copy that is started while everybody who saw the younger directory is away.
/// </summary>
internal sealed class CopyWatch
{
    /// <summary>So long a member that starts waits for those that it cannot reach.</summary>
    private const long PatienceMicros = 300_000;

    /// <summary>So often it says how far its journal is, while that goes on.</summary>
    private const long TellMicros = 1_000_000;

    /// <summary>So often the others write that down.</summary>
    private const long SaveMicros = 10_000_000;

    /// <summary>So long an older copy waits before it begins anew: until then it has heard whether others are older copies, too.</summary>
    private const long SureMicros = 1_000_000;

    /// <summary>So long it waits for others before it says what can be done without them.</summary>
    private const long AloneMicros = 5_000_000;

    private readonly SessionHost? _sessions;
    private readonly ReplicaId _self;
    private readonly MemberStore _store;
    private readonly ISeed _seed;
    private readonly PeerFacts _facts;
    private readonly INotes _notes;
    private readonly ulong _life, _born;
    private readonly Peer[] _peers = new Peer[256];
    private long _began = Instant.Never, _nextTell, _olderSince = Instant.Never, _now;
    private ulong _told;
    private bool _news, _olderNoted, _aloneNoted, _beginsAnew, _votes;

    private enum Word : byte { None, Known, Older }

    private struct Peer
    {
        /// <summary>What it says of this member's directory.</summary>
        public Word OfThis;

        /// <summary>Its directory is an older copy, as far as is known here.</summary>
        public bool IsOlder;

        /// <summary>The life that was judged last.</summary>
        public ulong Life;

        /// <summary>The change that must be on the disk before it is told that it is known; 0: it was told.</summary>
        public long Owed;

        /// <summary>When its progress was written down last.</summary>
        public long SavedAt;
    }

    /// <summary>Registers have no <paramref name="sessions"/>.</summary>
    public CopyWatch(SessionHost? sessions, MemberStore store, ISeed seed, PeerFacts facts, INotes notes, ulong life)
    {
        (_sessions, _store, _seed, _facts, _notes, _life) = (sessions, store, seed, facts, notes, life);
        _self = store.Identity.Self;
        _born = _told = store.Written;
    }

    /// <summary>The others know this member by its directory: it never comes back under another one by itself.</summary>
    public bool KnownByDirectory { get; init; }

    /// <summary>The core may be started: whoever could know better was asked.</summary>
    public bool MayBegin { get; private set; }

    public long NextWake =>
        _news ? 0
        : _olderSince != Instant.Never ? _now + TellMicros / 4
        : !MayBegin ? (_began == Instant.Never ? 0 : _began + PatienceMicros)
        : _store.Written != _told ? _nextTell : Instant.Never;

    /// <summary>Nothing that it says is believed.</summary>
    public bool IsOlder(ReplicaId peer) => _votes && _peers[peer.Value].IsOlder;

    /// <summary>A member that was formed in this very life has nothing to remember.</summary>
    public void BeginAtOnce() => MayBegin = true;

    /// <summary>Only voters judge: one that has no vote takes what the cluster decides, and would else have nobody to take it from.</summary>
    public void Know(ClusterConfiguration configuration) => _votes = configuration.IsVoter(_self, _store.Identity.Directory);

    /// <summary>What this member says of its directory.</summary>
    public DirectoryFact Own => new(_store.Identity.Run, _born, _store.Written, MayBegin, _olderSince != Instant.Never);

    /// <summary>What it says to a peer of the peer's: nothing before it is written down.</summary>
    public DirectoryWord WordOf(ReplicaId peer)
    {
        ref var p = ref _peers[peer.Value];
        if (_facts.Of(peer) is not { Directory.Run: not 0 } theirs || (!p.IsOlder && _store.Identity.Seen.Saved < p.Owed)) return default;
        p.Owed = 0;
        return new DirectoryWord(theirs.Directory.Run, theirs.Life, IsOlder(peer));
    }

    /// <summary>A peer has said something of itself, and perhaps of this member.</summary>
    public void Heard(in Sender from, Instant now)
    {
        if (_facts.Of(from.Id) is not { Directory.Run: not 0 } fact) return; // of the first release
        Judge(from, fact.Directory, fact.Life, now);
        if (fact.OfYou.Life != _life || fact.OfYou.Run != _store.Identity.Run) return; // of nobody, or of an earlier life
        _peers[from.Id.Value].OfThis = fact.OfYou.IsOlder ? Word.Older : Word.Known;
    }

    /// <summary>
    /// Tells the others what is new, and lets the core begin when this directory is known to be no older copy. When it is one, and
    /// the others can go on without it, it is given up: returns why this member ends.
    /// </summary>
    public DiskException? Pump(Instant now, ReplicaHost host, ClusterConfiguration configuration)
    {
        _now = now.Micros;
        if (_began == Instant.Never) _began = now.Micros;
        Know(configuration);
        bool begun = MayBegin, older = _olderSince != Instant.Never;
        if (JudgeSelf(now, configuration) && !MayBegin) MayBegin = HasAsked(now, configuration);
        _news |= begun != MayBegin || older != (_olderSince != Instant.Never);
        Tell(now, configuration);
        if (_beginsAnew) return GiveDirectoryUp();
        if (!host.Held || !MayBegin) return null;
        host.Held = false;
        host.BeginNow(now);
        return null;
    }

    private void Tell(Instant now, ClusterConfiguration configuration)
    {
        if (_store.Written != _told && now.Micros >= _nextTell) _news = true;
        if (_news)
        {
            _news = false;
            _told = _store.Written;
            _nextTell = now.Micros + TellMicros;
            _facts.Say();
        }
        foreach (var m in configuration.Members)
            if (_peers[m.Id.Value].Owed is var owed && owed != 0 && _store.Identity.Seen.Saved >= owed) _facts.Say(m.Id);
    }

    /// <summary>The others go on without what this member forgot, and it comes back as one with an empty directory (storage.md §6.3).
    /// Where its members know it by its directory, its operators replace it.</summary>
    private DiskException? GiveDirectoryUp()
    {
        if (!KnownByDirectory && !_store.TryGiveDirectoryUp(_seed)) return null; // something is being written: next turn
        string line = $"{_store.DataDirectory} was an older copy of this member's data directory. " + (KnownByDirectory
            ? "It has lost later votes, so this identity cannot be used again: create a new key in an empty directory, and replace the "
                + "member with `quorate members approve`"
            : "The other members continue without it. After a restart, this member starts with an empty directory and copies the data "
                + "from them");
        _notes.Note(NoteKind.OlderCopy, 3, line);
        return new DiskException(KnownByDirectory ? DiskFailure.Broken : DiskFailure.OlderCopy, line);
    }

    private void Judge(in Sender from, in DirectoryFact fact, ulong life, Instant now)
    {
        ref var p = ref _peers[from.Id.Value];
        var known = _store.Identity.Seen.Of(from.Id);
        bool same = known is { } k && k.Directory == from.Directory, sameLife = same && known!.Value.Run == fact.Run
            && known.Value.Life == life;
        var applied = _sessions?.Table.PositionOf(from.Id.Value) ?? default; // what others saw of it while this member was away
        bool older = _votes && ((applied.Directory == from.Directory && applied.Run > fact.Run)
            || (same && !sameLife && IsBehind(fact, known!.Value)));
#if MUTANTS
        if (Mutants.On(Mutant.OlderCopyBelieved)) older = false;
        if (Mutants.On(Mutant.CopiesKnownByRunsAlone)) older = same && fact.Run < known!.Value.Run;
#endif
        bool isNew = older != p.IsOlder || life != p.Life;
        if (older != p.IsOlder) NoteOlder(from.Id, older);
        (p.IsOlder, p.Life) = (older, life);
        if (older)
        {
            if (isNew) _facts.Say(from.Id); // once: two that were both set back would answer each other for ever
            return;
        }
        bool save = !sameLife || (known!.Value.Written != fact.Written && now.Micros - p.SavedAt >= SaveMicros);
        if (save) p.SavedAt = now.Micros;
        _store.Identity.Seen.Set(new SeenDirectory(from.Id, from.Directory, fact.Run, life, fact.Written), save);
        if (!sameLife) p.Owed = _store.Identity.Seen.Version;
    }

    /// <summary>A start has the next number, and begins with all that was durable before it.</summary>
    private static bool IsBehind(in DirectoryFact fact, in SeenDirectory known) => fact.Run <= known.Run || fact.Born < known.Written;

    private void NoteOlder(ReplicaId peer, bool older) => _notes.Note(NoteKind.OlderCopy, older ? 3 : 1, older
        ? $"the data directory of member {peer.Value} is an older copy: it has lost later votes, so its messages are ignored. Start that "
            + "member with an empty directory, or restore all members together"
        : $"the data directory of member {peer.Value} is no longer an older copy");

    /// <summary>False while this directory is an older copy.</summary>
    private bool JudgeSelf(Instant now, ClusterConfiguration configuration)
    {
        var (count, witness) = Witnesses(configuration);
        if (count < QuorumSystem.Witnesses(configuration))
        {
            _olderSince = Instant.Never;
            return true;
        }
        if (_olderSince == Instant.Never) _olderSince = now.Micros;
        if (!_olderNoted) _notes.Note(NoteKind.OlderCopy, 3,
            $"{_store.DataDirectory} is an older copy of this member's data directory: member {witness.Value} has seen a newer one. This "
                + "member has lost later votes, so it does not participate in the cluster");
        _olderNoted = true;
        if (now.Micros - _olderSince < SureMicros) return false;
        if (Membership.CanGoOn(configuration, new OthersWithTheirData(this))) _beginsAnew = true;
        else if (now.Micros - _olderSince >= AloneMicros && !_aloneNoted)
        {
            _aloneNoted = true;
            _notes.Note(NoteKind.OlderCopy, 3, string.Create(CultureInfo.InvariantCulture,
                $"the other members are not a quorum, so {_store.DataDirectory} is not discarded automatically. Start the missing members, "
                    + $"restore the newest copy of this directory, restore older copies at all members, or form a new cluster from the "
                    + $"data of member {witness.Value}: quorate recover"));
        }
        return false;
    }

    /// <summary>Voters that know a younger directory of this member. The word of one that is itself behind what is known here counts
    /// for nothing: all were set back together.</summary>
    private (int Count, ReplicaId First) Witnesses(ClusterConfiguration configuration)
    {
        var found = (Count: 0, First: ReplicaId.None);
        foreach (var m in configuration.Members)
        {
            if (!m.Voter || m.Id == _self || _peers[m.Id.Value] is not { OfThis: Word.Older, IsOlder: false }) continue;
            if (found.Count++ == 0) found.First = m.Id;
        }
        return found;
    }

    /// <summary>Nobody is left who could know better: this member has no vote yet, or needs nobody; no quorum with it is without
    /// somebody who was asked; or who was not asked cannot be reached.</summary>
    private bool HasAsked(Instant now, ClusterConfiguration configuration)
    {
#if MUTANTS
        if (Mutants.On(Mutant.BeganUnasked)) return true;
#endif
        if (!_votes || now.Micros - _began >= PatienceMicros) return true;
        return QuorumSystem.Reached(configuration, QuorumPhase.Election, new OnlyThis(this)) >= 1
            || !HoldsQuorum(configuration, new NotAsked(this));
    }

    private static bool HoldsQuorum<T>(ClusterConfiguration configuration, in T some) where T : struct, IVoterValues =>
        QuorumSystem.Reached(configuration, QuorumPhase.Election, some) >= 1
        || QuorumSystem.Reached(configuration, QuorumPhase.Write, some) >= 1;

    private readonly struct OnlyThis(CopyWatch watch) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => voter.Id == watch._self ? 1 : 0;
    }

    private readonly struct NotAsked(CopyWatch watch) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => voter.Id == watch._self
            || watch._peers[voter.Id.Value].OfThis == Word.None ? 1 : 0;
    }

    /// <summary>Who is there, takes part, and is no older copy itself.</summary>
    private readonly struct OthersWithTheirData(CopyWatch watch) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) =>
            voter.Id != watch._self && !watch._peers[voter.Id.Value].IsOlder && watch._facts.IsLinked(voter.Id)
            && watch._facts.Of(voter.Id) is { Directory: { Begun: true, IsOlder: false } } ? 1 : 0;
    }
}
