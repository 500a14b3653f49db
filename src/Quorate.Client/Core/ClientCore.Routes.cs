using System.Text;
using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Calls into other groups, on their way: only the root knows where a group's names live (partitions.md §1).</summary>
internal sealed partial class ClientCore
{
    private readonly List<GroupRoute> _routes = [];

    /// <summary><see cref="RoutedCall.OnFound"/> follows, or <see cref="Call.OnUnavailable"/> of its call.</summary>
    public void Find(GroupRoute route, RoutedCall call)
    {
        if (_closing)
        {
            call.OnEnded();
            call.Call.OnUnavailable("");
            return;
        }
        if (route.Group is { } known && !call.IsHeldUp(known))
        {
            call.OnFound(known);
            return;
        }
        if (!call.Call.IsPatient) call.Until = _now.Micros + _settings.SessionTimeoutMillis * Instant.MicrosPerMilli;
        route.Add(call);
        if (_routes.Contains(route)) return;
        route.Trouble = null;
        _routes.Add(route);
        Ask(route);
    }

    /// <summary>Servers that this client was given or has learned: members of other partitions are among them.</summary>
    public ServerList Servers => _servers;

    private void Ask(GroupRoute route)
    {
        route.AskAt = Instant.Never;
        Ask(new RouteQuestion(this, route) { IsPatient = true });
    }

    private void PumpRoutes()
    {
        for (int i = _routes.Count - 1; i >= 0; i--)
        {
            var route = _routes[i];
            route.EndLate(_now.Micros, Trouble);
            if (route.AskAt > _now.Micros) continue;
            if (route.HasCalls) Ask(route);
            else _routes.RemoveAt(i); // nobody wants to know it any more
        }
    }

    private long NextRoute()
    {
        long next = Instant.Never;
        foreach (var route in _routes) next = Math.Min(next, Math.Min(route.AskAt, route.NextEnd));
        return next;
    }

    private void EndRoutes(string reason)
    {
        var routes = _routes.ToArray();
        _routes.Clear();
        foreach (var route in routes) route.EndAll(RouteEnd.Silent, reason);
    }

    private void HearRoute(GroupRoute route, AnswerCode code, ref ByteReader r)
    {
        if (!_routes.Contains(route)) return;
        if (code == AnswerCode.Busy)
        {
            route.AskAt = _now.Micros + ClientLimits.RoutePauseMicros;
            return;
        }
        if (code != AnswerCode.Done)
        {
            Conclude(route, code == AnswerCode.NotAllowed ? RouteEnd.NotAllowed : RouteEnd.Refused, r.Text());
            return;
        }
        int count = r.Count(1);
        var group = count > 0 ? GroupRow.Decode(r.Sized()) : null;
        if (r.Failed || (count > 0 && group is null)) Conclude(route, RouteEnd.Refused, "the answer cannot be read");
        else if (group is null) Conclude(route, RouteEnd.Missing, "");
        else if (group.Protocol == GroupRow.Gossip) Conclude(route, RouteEnd.Gossip, "");
        else if (group.State == GroupState.Leaving) Conclude(route, RouteEnd.Leaving, group.Trouble);
        else if (group.State == GroupState.Listed && group.Partitions.Count > 0 && route.GoOn(group)) _routes.Remove(route);
        else
        {
            route.Trouble = group.Trouble;
            route.AskAt = _now.Micros + ClientLimits.RoutePauseMicros;
        }
    }

    private void Conclude(GroupRoute route, RouteEnd end, string reason)
    {
        _routes.Remove(route);
        route.EndAll(end, reason);
    }

    private sealed class RouteQuestion(ClientCore core, GroupRoute route)
        : Question(PrimitiveKind.Groups, Encoding.UTF8.GetBytes(GroupRow.CatalogueName), (byte)GroupOperation.Read)
    {
        protected internal override void Write(ByteWriter into) => into.Text(route.Name);

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest) => core.HearRoute(route, code, ref rest);

        protected internal override void OnUnavailable(string reason)
        {
            if (core._routes.Contains(route)) core.Conclude(route, RouteEnd.Silent, reason);
        }
    }
}
