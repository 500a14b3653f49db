namespace Quorate.Simulation.Checkers;

/// <summary>
/// Checks whether the operations can be ordered, each between its call and its return, so that the sequential model gives the observed
/// results (Herlihy and Wing 1990). It uses the Wing and Gong search with Lowe's memoization of (operations taken, state) pairs. Histories
/// are first split by key, because linearizability is local.
/// </summary>
internal static class Linearizability
{
    /// <summary>The maximum number of search steps per key.</summary>
    public const long Budget = 2_000_000;

    /// <summary>Checks the history of every key. <paramref name="broken"/> receives the first one that is not linearizable.</summary>
    public static LinearizabilityResult Check(ISequentialModel model, List<Operation> all, out List<Operation> broken, long budget = Budget)
    {
        broken = [];
        var result = LinearizabilityResult.Linearizable;
        var sorted = new List<Operation>(all);
        sorted.Sort((a, b) => a.Key != b.Key ? a.Key.CompareTo(b.Key) : a.Called.CompareTo(b.Called));
        for (int from = 0; from < sorted.Count; )
        {
            int to = from;
            while (to < sorted.Count && sorted[to].Key == sorted[from].Key)
                to++;
            var history = sorted.GetRange(from, to - from);
            from = to;
            switch (CheckKey(model, history, budget))
            {
                case LinearizabilityResult.Broken:
                    broken = history;
                    return LinearizabilityResult.Broken;
                case LinearizabilityResult.Undecided:
                    result = LinearizabilityResult.Undecided;
                    break;
                default:
                    break;
            }
        }
        return result;
    }

    private static LinearizabilityResult CheckKey(ISequentialModel model, List<Operation> history, long budget)
    {
        var seen = history.FindAll(o => !(o.Unknown && model.MayLeaveOut(o, history)));
        if (seen.Count < history.Count && new Search(model, seen).Run(budget) == LinearizabilityResult.Linearizable)
            return LinearizabilityResult.Linearizable;
        return new Search(model, history).Run(budget);
    }

    /// <summary>The backtracking search over the history of one key.</summary>
    private sealed class Search
    {
        private readonly ISequentialModel _model;
        private readonly Operation[] _operations;

        // A linked list of the remaining calls (2i) and returns (2i+1) in time order; the last slot is its head.
        private readonly int[] _next,
            _previous;
        private readonly int _head;
        private readonly ulong[] _taken;
        private readonly HashSet<Seen> _memory = [];
        private readonly List<(int Operation, (long, long) Before)> _path = [];

        public Search(ISequentialModel model, List<Operation> history)
        {
            _model = model;
            _operations = [.. history];
            int n = _operations.Length;
            _head = 2 * n;
            _next = new int[2 * n + 1];
            _previous = new int[2 * n + 1];
            _taken = new ulong[(n + 63) / 64];
            var order = new List<int>(2 * n);
            for (int i = 0; i < 2 * n; i++)
                order.Add(i);
            order.Sort((x, y) => TimeOf(x) != TimeOf(y) ? TimeOf(x).CompareTo(TimeOf(y)) : x.CompareTo(y));
            int last = _head;
            foreach (int e in order)
            {
                _next[last] = e;
                _previous[e] = last;
                last = e;
            }
            _next[last] = _head;
            _previous[_head] = last;
        }

        public LinearizabilityResult Run(long budget)
        {
            var state = _model.Initial;
            long steps = 0;
            int at = _next[_head];
            while (_path.Count < _operations.Length && _next[_head] != _head)
            {
                if (++steps > budget)
                    return LinearizabilityResult.Undecided;
                bool call = at != _head && at % 2 == 0;
                if (call && Take(at / 2, ref state))
                    at = _next[_head];
                else if (call)
                    at = _next[at];
                else if (at != _head && !_operations[at / 2].Unknown || at == _head)
                {
                    // The search reached the return of an operation that is not linearized yet, so it undoes the last choice.
                    if (!TryBacktrack(ref state, out int operation))
                        return LinearizabilityResult.Broken;
                    at = _next[2 * operation];
                }
                else
                    return LinearizabilityResult.Linearizable; // the remaining operations are unanswered and may have had no effect
            }
            return LinearizabilityResult.Linearizable;
        }

        /// <summary>Undoes the last choice. A query is not a choice: if it fits, taking it later is never better.</summary>
        private bool TryBacktrack(ref (long A, long B) state, out int operation)
        {
            operation = 0;
            while (_path.Count > 0)
            {
                (operation, state) = _path[^1];
                _path.RemoveAt(_path.Count - 1);
                _taken[operation / 64] &= ~(1UL << (operation % 64));
                PutBack(operation);
                if (!_model.IsQuery(_operations[operation]))
                    return true;
            }
            return false;
        }

        private long TimeOf(int e) => e % 2 == 0 ? _operations[e / 2].Called : _operations[e / 2].Returned;

        private bool Take(int operation, ref (long A, long B) state)
        {
            if (!_model.Step(state, _operations[operation], out var next))
                return false;
            if (_operations[operation].Unknown && next == state)
                return false; // the same as never taking effect
            _taken[operation / 64] |= 1UL << (operation % 64);
            if (!_memory.Add(new Seen((ulong[])_taken.Clone(), next)))
            {
                _taken[operation / 64] &= ~(1UL << (operation % 64));
                return false;
            }
            _path.Add((operation, state));
            state = next;
            LiftOut(2 * operation);
            LiftOut(2 * operation + 1);
            return true;
        }

        private void LiftOut(int e)
        {
            _next[_previous[e]] = _next[e];
            _previous[_next[e]] = _previous[e];
        }

        private void PutBack(int operation)
        {
            foreach (int e in (ReadOnlySpan<int>)[2 * operation + 1, 2 * operation])
            {
                _next[_previous[e]] = e;
                _previous[_next[e]] = e;
            }
        }

        /// <summary>A visited pair of linearized operations and model state.</summary>
        private readonly struct Seen(ulong[] taken, (long A, long B) state) : IEquatable<Seen>
        {
            private readonly ulong[] _taken = taken;
            private readonly (long A, long B) _state = state;

            public bool Equals(Seen other) => _state == other._state && _taken.AsSpan().SequenceEqual(other._taken);

            public override bool Equals(object? obj) => obj is Seen other && Equals(other);

            public override int GetHashCode()
            {
                var print = new Fingerprint();
                print.Add(_state.A);
                print.Add(_state.B);
                foreach (ulong word in _taken)
                    print.Add(word);
                return (int)print.Value;
            }
        }
    }
}
