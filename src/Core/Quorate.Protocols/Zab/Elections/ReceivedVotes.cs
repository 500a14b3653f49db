using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Zab;

/// <summary>The latest state received from each voter, so that voters are counted instead of messages.</summary>
internal sealed class ReceivedVotes
{
    public readonly record struct Heard(ReplicaId Id, ulong Directory, VoterState Word);

    private readonly List<Heard> _heard = [];

    public int Count => _heard.Count;

    public void Clear() => _heard.Clear();

    public void Take(ReplicaId id, ulong directory, in VoterState voterState)
    {
        int at = 0;
        while (at < _heard.Count && _heard[at].Id < id)
            at++;
        if (at < _heard.Count && _heard[at].Id == id)
            _heard[at] = new Heard(id, directory, voterState);
        else
            _heard.Insert(at, new Heard(id, directory, voterState));
    }

    public VoterState? Of(ReplicaId id)
    {
        foreach (var h in _heard)
            if (h.Id == id)
                return h.Word;
        return null;
    }

    public VoterState? Of(ReplicaId id, ulong directory)
    {
        foreach (var h in _heard)
            if (h.Id == id && h.Directory == directory)
                return h.Word;
        return null;
    }

    public IReadOnlyList<Heard> All => _heard;

    public ReceivedVotes Copy()
    {
        var copy = new ReceivedVotes();
        copy._heard.AddRange(_heard);
        return copy;
    }

    public void AddTo(ref Fingerprint print)
    {
        foreach (var h in _heard)
        {
            print.Add((ulong)h.Id.Value);
            print.Add((ulong)h.Word.State);
            Add(ref print, h.Word.Vote);
            print.Add(h.Word.Epoch);
        }
    }

    public static void Add(ref Fingerprint print, in Vote vote)
    {
        print.Add((ulong)vote.Leader.Value);
        print.Add(vote.End.Epoch);
        print.Add(vote.End.Index);
    }
}

/// <summary>Supplies 1 for each voter that proposes exactly this vote.</summary>
internal readonly struct ProposersOf(ReceivedVotes heard, Vote vote) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter) => heard.Of(voter.Id, voter.Directory) is { } w && w.Vote == vote ? 1 : 0;
}

/// <summary>
/// Supplies 1 for each voter that names this leader in this epoch. <paramref name="anyEpoch"/> also includes looking voters that propose
/// it. Other fields of a vote are ignored, because each member rewrites them when it joins (ZOOKEEPER-1732, 1805).
/// </summary>
internal readonly struct FollowersOf(ReceivedVotes heard, VoterState voterState, bool anyEpoch) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        if (heard.Of(voter.Id, voter.Directory) is not { } w || w.Vote.Leader != voterState.Vote.Leader)
            return 0;
        bool agrees = anyEpoch || w.Epoch == voterState.Epoch;
        Mutants.Swap(Mutant.ElectionWholeVotesCompared, ref agrees, w.Epoch == voterState.Epoch);
        Mutants.Swap(Mutant.ElectionWholeVotesCompared, ref agrees, false, when: w.Vote != voterState.Vote || w.Round != voterState.Round);
        return agrees ? 1 : 0;
    }
}
