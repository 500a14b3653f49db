using System.Runtime.CompilerServices;
using System.Text;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Who leads, from the changes of the line's entries. Where changes were left out the members are asked, since a line cannot be listed.
/// </summary>
internal sealed partial class ConnectedElection
{
    /// <summary>The keys of all entries of a line; its other rows say nothing about who leads.</summary>
    private static readonly KeyRange s_entries = new([1], [2], false);

    public override async IAsyncEnumerable<Holder?> FollowLeaderAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var follow = FollowedRows.Begin(
            client, PrimitiveKind.Election, Encoding.UTF8.GetBytes(Name), s_entries, cancellationToken, isListed: false);
        var sight = new LeaderSight();
        var leaders = new List<Holder?>();
        for (int generation = client.Generation; ;)
        {
            var news = await follow.TakeAsync(cancellationToken).ConfigureAwait(false);
            bool isReplaced = generation != client.Generation; // the terms of the new cluster may be lower
            if (isReplaced) (generation, sight) = (client.Generation, new LeaderSight());
            bool mustAsk = isReplaced || sight.Read(news, leaders);
            foreach (var leader in leaders) yield return leader;
            leaders.Clear();
            if (!mustAsk) continue;
            var asked = await line.AskHoldersAsync(cancellationToken).ConfigureAwait(false) is [var first, ..] ? first : null;
            if (sight.Learn(asked)) yield return asked;
        }
    }
}

/// <summary>What somebody who follows an election knows of its leader.</summary>
internal sealed class LeaderSight
{
    /// <summary>The leader's entry; null: there is no leader, or the members said who it is.</summary>
    private byte[]? _key;
    private Holder? _leader, _told;
    private long _highest;
    private bool _hasBegun;

    /// <summary>Adds each new leader. True: only the members can say who leads now.</summary>
    public bool Read(ByteWriter news, List<Holder?> leaders)
    {
        bool mustAsk = false;
        for (var r = new ByteReader(news.Written); !r.AtEnd;)
        {
            var one = RowNews.Read(ref r);
            if (one.Kind == RowNewsKind.Missed) mustAsk = true;
            else if (one.Kind == RowNewsKind.There) Grant(one.Key, one.Value);
            else if (one.Kind == RowNewsKind.Whole && !mustAsk && IsNews(_leader)) leaders.Add(_leader);
            else if (one.Kind == RowNewsKind.Gone && _leader is not null)
            {
                if (_key is null) mustAsk = true; // it may have been the leader's
                else if (one.Key.SequenceEqual(_key)) (_leader, _key) = (null, null);
            }
        }
        return mustAsk;
    }

    /// <summary>The members' answer, which may be newer than the changes that come next. False: nothing new.</summary>
    public bool Learn(Holder? leader)
    {
        if (leader is null || leader.Token != _leader?.Token) (_leader, _key) = (leader, null);
        _highest = Math.Max(_highest, leader?.Token ?? 0);
        return IsNews(leader);
    }

    private void Grant(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var r = new ByteReader(value);
        var entry = LineEntry.Read(ref r);
        if (r.Failed || entry.Token < _highest || entry.Token == 0) return; // it waits, or the members said who came later
        _highest = entry.Token;
        _key = key.ToArray();
        _leader = new Holder(Encoding.UTF8.GetString(entry.Who), entry.Token, DateTimeOffset.FromUnixTimeMilliseconds(entry.SinceMillis));
    }

    private bool IsNews(Holder? leader)
    {
        if (_hasBegun && leader?.Token == _told?.Token) return false;
        (_hasBegun, _told) = (true, leader);
        return true;
    }
}
