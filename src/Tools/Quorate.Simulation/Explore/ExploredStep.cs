using System.Runtime.InteropServices;

namespace Quorate.Simulation.Explore;

/// <summary>Computes the state that follows a step, and checks the core's local invariants and the global ones.</summary>
internal sealed partial class ExploredStep(ExploredProtocol protocol, Reductions reductions)
{
    private readonly Outbox _outbox = new();
    private readonly PayloadChunks _chunks = new();
    private readonly ByteWriter _bytes = new(256);
    private readonly List<InFlightMessage> _net = [],
        _left = [],
        _together = [];
    private readonly Queue<InFlightMessage> _own = [];
    private readonly List<Event> _events = [];
    private readonly Dictionary<ulong, ExploredNode> _known = [];
    private readonly byte[] _ownNames = [.. Enumerable.Range(0, 256).Select(i => (byte)i)];
    private ExploredNode[] _nodes = [];
    private History _history = null!;
    private StepBudget _allowed;
    private Reductions _reductions;
    private byte _last;
    private StepKind _lastKind;
    private int _before;
    private ulong _lastKey;
    private InFlightMessage[] _lastLeft = [];

    public ExploredState Begin(ExploreBounds bounds)
    {
        _nodes = new ExploredNode[protocol.Members];
        _history = protocol.Begin();
        for (int i = 0; i < _nodes.Length; i++)
        {
            var node = new ExploredNode
            {
                Protocol = protocol,
                Core = protocol.CreateCore(),
                Id = new ReplicaId((byte)(i + 1)),
                Run = 1,
                DiskPromise = protocol.FirstPromise,
            };
            Start(node);
            Settle(node);
            node.Now = protocol.FirstNow;
            var begun = Finish(node);
            _nodes[i] = begun.After;
            _history = protocol.Verify(_history, begun, _nodes);
        }
        _net.Clear();
        _allowed = StepBudget.Of(bounds);
        if (bounds.Led)
            Lead();
        _reductions = reductions;
        _last = 0;
        return Taken();
    }

    /// <summary>
    /// Lets member 1 become the leader, or a ring form, and delivers all messages in order. A heartbeat then announces the term.
    /// </summary>
    private void Lead()
    {
        var allowed = _allowed;
        _allowed = default(StepBudget).With(StepKind.Timeout, protocol.Callers).With(StepKind.Beat, 1);
        for (byte member = 1; member <= protocol.Callers; member++)
            Take(Taken(), new ExplorerAction(StepKind.Timeout, member, 0), out _);
        for (var state = Taken(); ; state = Taken())
        {
            var acts = new List<ExplorerAction>();
            state.AddActs(protocol, acts);
            int next = acts.FindIndex(a => a.Kind is StepKind.Deliver or StepKind.Sync);
            if (next < 0)
                next = acts.FindIndex(a => a.Kind == StepKind.Beat);
            if (next < 0)
                break;
            Take(state, acts[next], out _);
        }
        _allowed = allowed;
    }

    public ulong Fingerprint() =>
        new StateFingerprint(_nodes, CollectionsMarshal.AsSpan(_net), _history, _allowed, protocol.Interchangeable).Min();

    /// <summary>
    /// Takes a step and returns the fingerprint of the result, or false if a reduction skips the step. Most results are already known, so
    /// only <see cref="Taken"/> builds the state. Throws <see cref="InvariantException"/> on a violation.
    /// </summary>
    public bool Take(ExploredState state, ExplorerAction action, out ulong print)
    {
        print = 0;
        int at = action.Member - 1;
        var node = state.Nodes[at];
        var message = action.IsDelivery ? state.Net[action.Of] : null;
        int newest = action.IsDelivery ? action.Of : -1;
        _together.Clear();
        if (message is { Kind: not 0 })
            for (int i = action.Of + 1; i < state.Net.Length; i++)
                if (state.Net[i].ComesWith(message))
                    _together.Add(state.Net[newest = i]);
        var step = StepOf(node, action, message);
        if ((_reductions & Reductions.Losses) != 0 && step.After == node && step.Left.Length == 0 && !step.Remembers)
            return false;
        ulong key = 0;
        if ((_reductions & Reductions.Order) != 0)
        {
            key = KeyOf(node, action, message);
            if (
                !protocol.KeepsItsPlace(action)
                && state.ComesFirstElsewhere(action, newest, key, step)
                && !(protocol.SendsByReceiver && state.Meets(message, step))
            )
                return false;
        }
        state.Nodes.CopyTo(_nodes, 0);
        _nodes[at] = step.After;
        _net.Clear();
        _allowed = state.Left.Without(action.Kind);
        bool promised = step.After.DiskPromise != node.DiskPromise,
            lives = _allowed[StepKind.Crash] == 0;
        for (int i = 0; i < state.Net.Length; i++)
        {
            var f = state.Net[i];
            if (action.Kind == StepKind.Deliver && (i == action.Of || f.ComesWith(message!)))
                continue;
            if (
                f.To.Value != action.Member
                || !(
                    (promised && protocol.IsDead(f.Message, step.After.DiskPromise))
                    || (lives && protocol.IsPast(f.Message, f.From, step.After))
                )
            )
                _net.Add(f);
        }
        _before = _net.Count;
        foreach (var f in step.Left)
            if (
                f.To.Value <= _nodes.Length
                && _nodes[f.To.Value - 1] is var to
                && !protocol.IsDead(f.Message, to.DiskPromise)
                && !(lives && (protocol.IsPast(f.Message, f.From, to) || (protocol.CountsOnce(f.Message) && _net.Exists(f.Same))))
            )
                _net.Add(f);
        _last = (_reductions & Reductions.Order) != 0 && !step.Visible ? action.Member : (byte)0;
        (_lastKind, _lastKey, _lastLeft) = (action.Kind, key, step.Left);
        _history = protocol.Verify(state.History, step, _nodes);
        print = Fingerprint();
        return true;
    }

    /// <summary>Returns the state after the last step.</summary>
    public ExploredState Taken() =>
        new()
        {
            Nodes = [.. _nodes],
            Net = [.. _net],
            History = _history,
            Left = _allowed,
            Last = _last,
            LastKind = _lastKind,
            Before = _before,
            LastKey = _lastKey,
            LastLeft = _lastLeft,
        };

    /// <summary>Returns the member's part of a step, which is computed only once.</summary>
    private NodeStep StepOf(ExploredNode node, ExplorerAction action, InFlightMessage? message)
    {
        var key = new Fingerprint();
        key.Add((ulong)(action.Kind == StepKind.Double ? StepKind.Deliver : action.Kind));
        key.Add(message is null ? (ulong)action.Of : message.Fingerprint);
        key.Add(message is null ? 0UL : message.From.Value);
        foreach (var other in _together)
            key.Add(other.Fingerprint);
        if (node.Steps.TryGetValue(key.Value, out var known))
            return known;
        var next = action.Kind == StepKind.Crash ? Restarted(node, action.Of) : node.Fork();
        if (action.Kind == StepKind.Crash)
            Start(next);
        else
        {
            _outbox.LastTicket = next.LastTicket;
            _stepped = node;
            Do(next, action, message);
        }
        Settle(next);
        _stepped = null;
        var step = Finish(next);
        node.Steps.Add(key.Value, step);
        return step;
    }

    /// <summary>Returns a key for the step and its member that is equal for interchangeable members.</summary>
    private ulong KeyOf(ExploredNode node, ExplorerAction action, InFlightMessage? message)
    {
        var key = new Fingerprint();
        key.Add((ulong)action.Kind);
        key.Add(message is null ? (ulong)action.Of : message.Fingerprint);
        foreach (var other in _together)
            key.Add(other.Fingerprint);
        key.Add(node.Signature);
        return key.Value;
    }

    private NodeStep Finish(ExploredNode node)
    {
        ulong print = node.FingerprintNamed(_ownNames);
        if (_known.TryGetValue(print, out var same))
            node = same;
        else
            _known.Add(print, node);
        var step = new NodeStep(node, [.. _left], [.. _events]);
        _left.Clear();
        _events.Clear();
        return step;
    }
}
