using System.Globalization;
using Quorate.Protocols.Quorums;
using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Logs what to do when no leader can be elected, because voters returned without their data (storage.md §5) or remain unreachable. The
/// advice matters, because the operator may be about to delete the last copy.
/// </summary>
internal sealed class QuorumMonitor(SessionHost sessions, MemberStore store, IEventLog eventLog, ulong[] linked)
{
    /// <summary>
    /// How long there must be no leader before the group is reported lost. The applied configuration may be outdated, and a leader would
    /// bring the newer one.
    /// </summary>
    private const long LostMicros = 5_000_000;

    /// <summary>How long voters must be unreachable before advice is logged.</summary>
    private const long AwayMicros = 60_000_000;

    private long _lostSince = Instant.Never;
    private long _awaySince = Instant.Never;
    private bool _lostLogged;
    private bool _awayLogged;

    public long NextWake =>
        Math.Min(
            _lostLogged || _lostSince == Instant.Never ? Instant.Never : _lostSince + LostMicros,
            _awayLogged || _awaySince == Instant.Never ? Instant.Never : _awaySince + AwayMicros
        );

    public void Poll(Instant now, bool leaderless)
    {
        bool lost =
            leaderless && !_lostLogged && AnyVoterLostData() && !Membership.HasQuorum(sessions.Configuration, new IntactVoters(this));
        if (Lasts(lost, now, ref _lostSince, LostMicros))
        {
            _lostLogged = true;
            eventLog.Log(LogEvent.GroupLost, 3, TextOfLoss());
        }
        bool away = leaderless && !_lostLogged && !Membership.HasQuorum(sessions.Configuration, new ReachableVoters(linked, sessions.Self));
        if (!leaderless)
            _awayLogged = false;
        if (!Lasts(away && !_awayLogged, now, ref _awaySince, AwayMicros))
            return;
        _awayLogged = true;
        eventLog.Log(LogEvent.Waiting, 2, TextOfAbsence());
    }

    private static bool Lasts(bool holds, Instant now, ref long since, long micros)
    {
        if (!holds)
            since = Instant.Never;
        else if (since == Instant.Never)
            since = now.Micros;
        return holds && now.Micros - since >= micros;
    }

    private bool AnyVoterLostData()
    {
        foreach (var m in sessions.Configuration.Members)
            if (m.Voter && HasLost(m))
                return true;
        return false;
    }

    /// <summary>Determines whether a member returned with a different directory than the recorded one.</summary>
    private bool HasLost(ConfiguredMember m)
    {
        ulong now = m.Id == sessions.Self ? store.Identity.Directory : linked[m.Id.Value];
        return now != 0 && now != m.Directory && m.Directory != 0;
    }

    private bool HoldsData => sessions.Configuration.IsVoter(sessions.Self, store.Identity.Directory);

    private string TextOfLoss()
    {
        var voters = sessions.Configuration.Members.Where(m => m.Voter && m.Id != sessions.Self).ToList();
        string gone = Named(voters.Where(HasLost));
        string here = Named(voters.Where(m => linked[m.Id.Value] == m.Directory));
        if (!HoldsData)
        {
            string advice =
                here.Length == 0
                    ? "Do not empty any other data directory"
                    : $"The data is still at {here}: do not empty the data directory there. The log output there says what to do next";
            return $"group lost: this member{(gone.Length == 0 ? "" : " and " + gone)} came back without data, and the remaining voters "
                + $"are not a quorum. {advice}";
        }
        int left = sessions.Configuration.VoterCount - voters.Count(HasLost);
        string begin =
            $"group lost: {gone} came back without data, and only {left} of {sessions.Configuration.VoterCount} voters "
            + $"{(left == 1 ? "has" : "have")} data. This member still holds the data up to entry {Last}: ";
        return begin
            + (
                store.Identity.Level == StorageLevel.Memory
                    ? "it is in memory only (storage level 'memory') and cannot be recovered. To start over, stop all "
                        + "members and then start them again"
                    : $"copy {store.DataDirectory} before you do anything else. If you still have the old disk of a member that lost its "
                        + $"data, restore that disk and start the member. Otherwise, {RecoveryAdvice}"
            );
    }

    private string TextOfAbsence()
    {
        var away = sessions.Configuration.Members.Where(m => m.Voter && m.Id != sessions.Self && linked[m.Id.Value] == 0).ToList();
        return $"there is no leader: {Named(away, withAddress: true)} cannot be reached, which leaves "
            + $"{sessions.Configuration.VoterCount - away.Count} of {sessions.Configuration.VoterCount} voters, too few for a quorum. "
            + "Start the missing members. "
            + (
                HoldsData && store.Identity.Level != StorageLevel.Memory
                    ? $"This member holds the data up to entry {Last}. Do the following only if the missing members are permanently lost: "
                        + $"copy {store.DataDirectory}, then {RecoveryAdvice}"
                    : ""
            );
    }

    private string RecoveryAdvice =>
        sessions.Configuration.Rule.Kind == QuorumKind.Byzantine
            ? "replace the lost members: quorate members approve"
            : $"stop this member and form a new cluster from its data: quorate recover --data {store.DataDirectory}";

    private string Last => store.Journal.Partition(0).Map.Last.ToString(CultureInfo.InvariantCulture);

    private static string Named(IEnumerable<ConfiguredMember> members, bool withAddress = false)
    {
        var names = members
            .Select(m => m.Id.Value.ToString(CultureInfo.InvariantCulture) + (withAddress ? $" ({m.Address})" : ""))
            .ToList();
        return names.Count == 0 ? "" : (names.Count == 1 ? "member " : "members ") + string.Join(", ", names);
    }

    /// <summary>Selects the voters that are not known to have lost their data.</summary>
    private readonly struct IntactVoters(QuorumMonitor watch) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => watch.HasLost(voter) ? 0 : 1;
    }

    private readonly struct ReachableVoters(ulong[] linked, ReplicaId self) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => voter.Id == self || linked[voter.Id.Value] != 0 ? 1 : 0;
    }
}
