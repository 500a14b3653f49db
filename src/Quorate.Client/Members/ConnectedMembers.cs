using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Queries the membership table of the connected member.</summary>
[Experimental("QUORATE001")]
internal sealed class ConnectedMembers(ConnectedClient client) : QuorateMembers
{
    public override async Task<IReadOnlyList<QuoratePeer>> ListAsync(CancellationToken cancellationToken = default)
    {
        var news = await client.DefaultGroup.PartitionOf(client.Name).WithTimeoutAsync("", token => AskAsync(0, 0, token),
            cancellationToken)
            .ConfigureAwait(false);
        return [.. news.Peers.OrderBy(static l => !l.IsMember).ThenBy(static l => l.Name, StringComparer.Ordinal)
            .ThenBy(static l => l.Id).Select(View)];
    }

    public override async IAsyncEnumerable<QuoratePeer> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var known = new SortedDictionary<ulong, PeerRecord>();
        var news = new PeerUpdate(0, 0, true, []);
        while (true)
        {
            news = await AskAsync(news.Table, news.Version, cancellationToken).ConfigureAwait(false);
            foreach (var line in Differences(known, news)) yield return View(line);
        }
    }

    public override void Describe(string labels, int load = 0)
    {
        ArgumentNullException.ThrowIfNull(labels);
        ArgumentOutOfRangeException.ThrowIfNegative(load);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(load, byte.MaxValue);
        var parsed = Labels.Parse(labels, isChoice: false, out string reason) ?? throw new ArgumentException(reason, nameof(labels));
        string text = Labels.Text(parsed);
        if (text.Length > byte.MaxValue)
            throw new ArgumentException($"The labels have {text.Length} characters. The limit is {byte.MaxValue}.", nameof(labels));
        client.Root.TryPost(at =>
            at.Core.Presence.Update((at.Core.Presence.Current ?? ConnectedClient.NewPresence()) with { Labels = text, Load = (byte)load }));
    }

    /// <summary>Updates the known peers, and returns the changes. After a failover, the new member sends its complete table.</summary>
    internal static IReadOnlyList<PeerRecord> Differences(SortedDictionary<ulong, PeerRecord> known, PeerUpdate news)
    {
        var changes = new List<PeerRecord>();
        if (news.IsComplete)
        {
            var there = news.Peers.Select(static l => l.Id).ToHashSet();
            changes.AddRange(known.Values.Where(l => !there.Contains(l.Id)).Select(static l => l with { State = PeerRecord.Dead }));
        }
        foreach (var line in news.Peers)
            if (known.TryGetValue(line.Id, out var before) ? before != line : line.IsAlive) changes.Add(line);
        foreach (var line in changes)
        {
            if (line.IsAlive) known[line.Id] = line;
            else known.Remove(line.Id);
        }
        return changes;
    }

    private async Task<PeerUpdate> AskAsync(ulong table, long version, CancellationToken cancellationToken) =>
        await new PeersQuery(client, table, version) { WaitsIndefinitely = cancellationToken.CanBeCanceled }
            .AskAsync(cancellationToken).ConfigureAwait(false);

    private static QuoratePeer View(PeerRecord line) => new(
        line.Id.ToString(line.IsMember ? "d" : "x", CultureInfo.InvariantCulture), line.IsMember, line.State switch
        {
            PeerRecord.Alive => QuoratePeerState.Here,
            PeerRecord.Suspected => QuoratePeerState.Silent,
            PeerRecord.Left => QuoratePeerState.Left,
            _ => QuoratePeerState.Gone,
        }, line.Name, line.Address, line.Version, line.Labels, line.Load, (int)line.ViaMember);
}

/// <summary>An update from a member's membership table.</summary>
/// <param name="Table">The id of the table.</param>
/// <param name="Version">The last change that the update includes.</param>
/// <param name="IsComplete">Whether it lists all live peers, rather than only the changed ones.</param>
/// <param name="Peers">The peers.</param>
internal sealed record PeerUpdate(ulong Table, long Version, bool IsComplete, IReadOnlyList<PeerRecord> Peers);

/// <summary>A long poll that is answered when the membership table is newer than the given version.</summary>
internal sealed class PeersQuery(ConnectedClient client, ulong table, long version)
    : Query(PeerRecord.Kind, PeerRecord.RequestName.ToArray(), (byte)PeerOperation.Watch)
{
    private readonly TaskCompletionSource<PeerUpdate> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async Task<PeerUpdate> AskAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        IsLinearizable = false;
        if (!client.Root.TryPost(Ask)) _answer.TrySetException(client.Closed());
        using var cancelling = cancellationToken.UnsafeRegister(
            static (asked, cancelled) => ((PeersQuery)asked!).Cancel(cancelled), this);
        return await _answer.Task.ConfigureAwait(false);
    }

    protected internal override void Write(ByteWriter into)
    {
        into.UInt64(table);
        into.Int64(version);
    }

    protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
    {
        if (code != AnswerCode.Done)
        {
            string reason = rest.Text();
            _answer.TrySetException(code == AnswerCode.NotAllowed ? RefusalTexts.NotAllowed(reason)
                : new QuorateException($"Cannot list the members and clients: {reason}."));
            return;
        }
        (ulong its, long newest, bool whole) = (rest.UInt64(), rest.Int64(), rest.Bool());
        if (PeerRecord.ReadAll(ref rest) is { } lines) _answer.TrySetResult(new PeerUpdate(its, newest, whole, lines));
        else _answer.TrySetException(new QuorateException("Cannot parse the member's response. It may run a newer release."));
    }

    protected internal override void OnUnavailable(string reason) => _answer.TrySetException(client.Unavailable(reason));

    private void Ask(PartitionSession at)
    {
        if (!_answer.Task.IsCompleted) at.Core.Queries.Submit(this);
    }

    private void Cancel(CancellationToken cancellationToken)
    {
        if (_answer.TrySetCanceled(cancellationToken)) client.Root.TryPost(at => at.Core.Queries.Cancel(this));
    }
}
