using System.Text;
using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Looks up the partitions of groups for waiting calls. Only the root partition knows them (partitions.md §1).</summary>
internal sealed class GroupResolver(SessionChannel channel, QueryTracker queries, long timeoutMicros)
{
    private readonly List<GroupRoute> _routes = [];

    public long NextWake
    {
        get
        {
            long next = Instant.Never;
            foreach (var route in _routes)
                next = Math.Min(next, Math.Min(route.NextQueryAt, route.NextDeadline));
            return next;
        }
    }

    /// <summary>Resolves a group, and then calls <see cref="RoutedCall.OnFound"/> or <see cref="Call.OnUnavailable"/>.</summary>
    public void Find(GroupRoute route, RoutedCall call)
    {
        if (channel.IsClosed)
        {
            call.OnEnded();
            call.Call.OnUnavailable("");
            return;
        }
        var known = route.Group;
        Mutants.Swap(Mutant.KnownGroupLookedUpAgain, ref known, null);
        if (known is not null && !call.MustWait(known))
        {
            call.OnFound(known);
            return;
        }
        if (!call.Call.WaitsIndefinitely)
            call.Deadline = channel.Now + timeoutMicros;
        if (!_routes.Contains(route))
        {
            route.PendingReason = null;
            _routes.Add(route);
            SendQuery(route);
        }
        route.Add(call); // last, so that this method can be repeated after an exception
    }

    /// <summary>Repeats the queries that the core has forgotten.</summary>
    public void QueryAgain()
    {
        foreach (var route in _routes.ToArray())
            SendQuery(route);
    }

    private void SendQuery(GroupRoute route, GroupOperation operation = GroupOperation.Describe)
    {
        route.NextQueryAt = Instant.Never;
        queries.Submit(new RouteQuery(this, route, operation) { WaitsIndefinitely = true });
    }

    /// <summary>Fails the calls that have timed out, and repeats the queries that are due. The error is empty while served.</summary>
    public void Poll(string connectionError)
    {
        for (int i = _routes.Count - 1; i >= 0; i--)
        {
            var route = _routes[i];
            route.FailExpired(channel.Now, connectionError);
            if (route.NextQueryAt > channel.Now)
                continue;
            if (route.HasCalls)
                SendQuery(route);
            else
                _routes.RemoveAt(i); // no call waits for it
        }
    }

    public void FailAll(string reason)
    {
        foreach (var route in _routes.ToArray())
            Fail(route, RouteFailure.Unavailable, reason);
    }

    private void OnRouteReply(GroupRoute route, GroupOperation operation, AnswerCode code, ref ByteReader r)
    {
        if (!_routes.Contains(route))
            return;
        if (code == AnswerCode.Busy)
        {
            route.NextQueryAt = channel.Now + ClientLimits.RouteRetryMicros;
            return;
        }
        if (code != AnswerCode.Done)
        {
            if (operation == GroupOperation.Describe)
                SendQuery(route, GroupOperation.Read); // for an older member
            else
                Fail(route, code == AnswerCode.NotAllowed ? RouteFailure.NotAllowed : RouteFailure.Refused, r.Text());
            return;
        }
        int count = r.Count(1);
        var group = count > 0 ? GroupRow.Decode(r.Sized()) : null;
        if (r.Failed || (count > 0 && group is null))
            Fail(route, RouteFailure.Refused, "the response cannot be read");
        else if (group is null && !r.AtEnd && r.Bool())
        {
            route.WaitForDeclared(channel.Now, timeoutMicros);
            route.NextQueryAt = channel.Now + ClientLimits.RouteRetryMicros;
        }
        else if (group is null)
            Fail(route, RouteFailure.Missing, "");
        else if (group.Protocol == GroupRow.Gossip)
            Fail(route, RouteFailure.Gossip, "");
        else if (group.State == GroupState.Leaving)
            Fail(route, RouteFailure.Deleting, group.Trouble);
        else if (group.State == GroupState.Listed && group.Partitions.Count > 0 && route.RouteCalls(group))
            _routes.Remove(route);
        else
        {
            route.PendingReason = group.Trouble;
            route.NextQueryAt = channel.Now + ClientLimits.RouteRetryMicros;
        }
    }

    private void Fail(GroupRoute route, RouteFailure end, string reason)
    {
        route.FailAll(end, reason);
        _routes.Remove(route);
    }

    /// <summary>Reads a group's row in the catalog.</summary>
    private sealed class RouteQuery(GroupResolver resolver, GroupRoute route, GroupOperation operation)
        : Query(PrimitiveKind.Groups, Encoding.UTF8.GetBytes(GroupRow.CatalogName), (byte)operation)
    {
        protected internal override void Write(ByteWriter into) => into.Text(route.Name);

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest) =>
            resolver.OnRouteReply(route, (GroupOperation)Operation, code, ref rest);

        protected internal override void OnUnavailable(string reason)
        {
            if (resolver._routes.Contains(route))
                resolver.Fail(route, RouteFailure.Unavailable, reason);
        }
    }
}
