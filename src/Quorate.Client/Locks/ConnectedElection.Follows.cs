using System.Runtime.CompilerServices;
using System.Text;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Follows the leader through the changes to the wait queue's entries. A wait queue cannot be listed, so the client queries the holder
/// after missed changes.
/// </summary>
internal sealed partial class ConnectedElection
{
    /// <summary>The keys of the wait queue's entries. Its other rows do not affect who leads.</summary>
    private static readonly KeyRange s_entries = new([1], [2], false);

    public override IAsyncEnumerable<Holder?> FollowLeaderAsync(CancellationToken cancellationToken = default) =>
        ClientShortage.FollowAsync(client, FollowHolderAsync, cancellationToken);

    private async IAsyncEnumerable<Holder?> FollowHolderAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var follow = FollowedRows.Begin(
            new DataRows(client, PrimitiveKind.Election, Name),
            s_entries,
            cancellationToken,
            isListed: false
        );
        var tracker = new LeaderTracker();
        var leaders = new List<Holder?>();
        for (int generation = client.Generation; ; )
        {
            var events = await follow.TakeAsync(cancellationToken).ConfigureAwait(false);
            bool isReplaced = generation != client.Generation; // the terms of the new cluster may be lower
            if (isReplaced)
            {
                generation = client.Generation;
                tracker = new LeaderTracker();
            }
            bool mustAsk = isReplaced || tracker.Read(events, leaders);
            foreach (var leader in leaders)
                yield return leader;
            leaders.Clear();
            if (!mustAsk)
                continue;
            var asked = await queue.QueryHoldersAsync(cancellationToken).ConfigureAwait(false) is [var first, ..] ? first : null;
            if (tracker.Learn(asked))
                yield return asked;
        }
    }
}

/// <summary>Tracks the current leader for a caller that follows an election.</summary>
internal sealed class LeaderTracker
{
    /// <summary>The key of the leader's entry, or null if there is no leader or it was learned from a query.</summary>
    private byte[]? _key;
    private Holder? _leader;
    private Holder? _reported;
    private long _highest;
    private bool _hasBegun;

    /// <summary>Adds each new leader to the list. Returns true if the current leader must be queried.</summary>
    public bool Read(ByteWriter events, List<Holder?> leaders)
    {
        bool mustAsk = false;
        for (var r = new ByteReader(events.Written); !r.AtEnd; )
        {
            var one = RowEvent.Read(ref r);
            if (one.Kind == RowEventKind.Missed)
                mustAsk = true;
            else if (one.Kind == RowEventKind.Present)
                Grant(one.Key, one.Value);
            else if (one.Kind == RowEventKind.Complete && !mustAsk && IsChanged(_leader))
                leaders.Add(_leader);
            else if (one.Kind == RowEventKind.Removed && _leader is not null)
            {
                if (_key is null)
                    mustAsk = true; // the removed entry may be the leader's
                else if (one.Key.SequenceEqual(_key))
                {
                    _leader = null;
                    _key = null;
                }
            }
        }
        return mustAsk;
    }

    /// <summary>Applies a query's result, which may be newer than the next changes. Returns false if the leader is unchanged.</summary>
    public bool Learn(Holder? leader)
    {
        if (leader is null || leader.Token != _leader?.Token)
        {
            _leader = leader;
            _key = null;
        }
        _highest = Math.Max(_highest, leader?.Token ?? 0);
        return IsChanged(leader);
    }

    private void Grant(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var r = new ByteReader(value);
        var entry = WaiterEntry.Read(ref r);
        if (r.Failed || entry.Token < _highest || entry.Token == 0)
            return; // a waiter, or older than the queried leader
        _highest = entry.Token;
        _key = key.ToArray();
        _leader = new Holder(
            Encoding.UTF8.GetString(entry.Description),
            entry.Token,
            DateTimeOffset.FromUnixTimeMilliseconds(entry.SinceMillis)
        );
    }

    private bool IsChanged(Holder? leader)
    {
        if (_hasBegun && leader?.Token == _reported?.Token)
            return false;
        _hasBegun = true;
        _reported = leader;
        return true;
    }
}
