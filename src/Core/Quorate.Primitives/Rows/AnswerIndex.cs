using System.Runtime.InteropServices;

namespace Quorate.Primitives;

/// <summary>The row of a kept response, and the number of its command.</summary>
[StructLayout(LayoutKind.Sequential, Pack = sizeof(int))]
internal readonly record struct KeptAnswer(long Number, int Row);

/// <summary>
/// Lists the rows of each session's kept responses in key order (README.md). Every command appends one, and a later command removes it
/// from the front, so a queue replaces the hash index and the key order for these rows.
/// </summary>
internal sealed class AnswerIndex
{
    /// <summary>The capacity up to which neither a queue nor the dictionary is made smaller.</summary>
    private const int SmallCapacity = 32;

    // The memory of a response in a queue, of a slot of the dictionary, and of a queue with the header of its array.
    private const int AnswerBytes = 12;
    private const int SlotBytes = 28;
    private const int QueueBytes = 32 + 24;

    private readonly Dictionary<long, SessionAnswers> _sessions = [];

    /// <summary>The queue that was used last. Only this one may be empty: a session that confirms usually adds a response next.</summary>
    private SessionAnswers? _current;
    private long _currentSession;

    /// <summary>The capacity of all queues but the current one.</summary>
    private long _otherCapacity;

    /// <summary>Gets the memory of the queues and the dictionary, including their unused capacity.</summary>
    public long MemoryBytes =>
        (_otherCapacity + (_current?.Capacity ?? 0)) * AnswerBytes
        + (long)_sessions.Count * QueueBytes
        + (long)_sessions.EnsureCapacity(0) * SlotBytes;

    /// <summary>Gets the responses of a session. The span is valid until the index changes.</summary>
    public ReadOnlySpan<KeptAnswer> Of(long session) =>
        (session == _currentSession ? _current : _sessions.GetValueOrDefault(session)) is { } answers ? answers.All : default;

    /// <summary>Gets the responses of a session to the command with this number and to later ones.</summary>
    public ReadOnlySpan<KeptAnswer> From(long session, long number)
    {
        var all = Of(session);
        return all[CountBefore(all, number)..];
    }

    public int Find(long session, long number) => From(session, number) is [var first, ..] && first.Number == number ? first.Row : 0;

    public void Add(long session, KeptAnswer answer) => Select(session).Add(answer);

    public void Remove(long session, KeptAnswer answer) => Select(session).Remove(answer);

    public void Clear()
    {
        _sessions.Clear();
        _sessions.TrimExcess();
        _current = null;
        _otherCapacity = 0;
    }

    private SessionAnswers Select(long session)
    {
        if (_current is not null && session == _currentSession)
            return _current;
        if (_current is { All.IsEmpty: true })
        {
            _sessions.Remove(_currentSession);
            if (_sessions.EnsureCapacity(0) > 8 * _sessions.Count + SmallCapacity)
                _sessions.TrimExcess();
        }
        else if (_current is not null)
        {
            _current.Trim();
            _otherCapacity += _current.Capacity;
        }
        _currentSession = session;
        _current = CollectionsMarshal.GetValueRefOrAddDefault(_sessions, session, out _) ??= new SessionAnswers();
        _otherCapacity -= _current.Capacity;
        return _current;
    }

    /// <summary>Counts the responses with a lower number. Numbers compare as they do in keys, without a sign.</summary>
    private static int CountBefore(ReadOnlySpan<KeptAnswer> all, long number)
    {
        if (all.IsEmpty || (ulong)all[0].Number >= (ulong)number)
            return 0;
        if ((ulong)all[^1].Number < (ulong)number)
            return all.Length;
        int low = 1;
        int high = all.Length - 1;
        while (low < high)
        {
            int middle = low + high >> 1;
            if ((ulong)all[middle].Number < (ulong)number)
                low = middle + 1;
            else
                high = middle;
        }
        return low;
    }

    /// <summary>A sorted queue. Only a restore and the renumbering of rows change it in the middle.</summary>
    private sealed class SessionAnswers
    {
        private KeptAnswer[] _items = [];
        private int _first;
        private int _count;

        public int Capacity => _items.Length;

        public Span<KeptAnswer> All => _items.AsSpan(_first, _count);

        public void Add(KeptAnswer answer)
        {
            if (_first + _count == _items.Length)
                MoveToStart();
            int at = CountBefore(All, answer.Number);
            if (at < _count)
                All[at..].CopyTo(_items.AsSpan(_first + at + 1));
            _items[_first + at] = answer;
            _count++;
        }

        public void Remove(KeptAnswer answer)
        {
            var all = All;
            int at = CountBefore(all, answer.Number);
            while (all[at].Row != answer.Row)
                at++;
            if (at > 0)
                all[..at].CopyTo(all[1..]);
            _count--;
            _first = _count == 0 ? 0 : _first + 1;
        }

        public void Trim()
        {
            if (_items.Length > 8 * _count + 2 * SmallCapacity)
                MoveTo(new KeptAnswer[2 * _count + SmallCapacity]);
        }

        private void MoveToStart() => MoveTo(_count < _first ? _items : new KeptAnswer[2 * _count + 1]);

        private void MoveTo(KeptAnswer[] items)
        {
            All.CopyTo(items);
            _items = items;
            _first = 0;
        }
    }
}
