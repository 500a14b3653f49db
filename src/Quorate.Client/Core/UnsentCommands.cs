using System.Text;
using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// Queues the commands that have no number yet, in the order in which they were started. It also decides which of them are urgent, so that
/// they may overtake the writes that wait for a slow link (links.md §4).
/// </summary>
internal sealed class UnsentCommands
{
    private readonly Queue<(Command Command, long Position)> _ordinary = [];
    private readonly Queue<(Command Command, long Position)> _urgent = [];

    /// <summary>By the name of a lock, the position of its last command that is not urgent. Its later commands follow that one.</summary>
    private readonly Dictionary<string, long> _delayedLocks = [];

    private long _lastPosition;

    public int Count => _ordinary.Count + _urgent.Count;

    public bool HasUrgent => _urgent.Count > 0;

    /// <summary>Gets the number of writes that were added so far. The commands of locks and of the session do not count.</summary>
    public long Writes { get; private set; }

    /// <summary>Gets the oldest command. The queue must not be empty.</summary>
    public Command First => (IsUrgentFirst ? _urgent : _ordinary).Peek().Command;

    private bool IsUrgentFirst => HasUrgent && (_ordinary.Count == 0 || _urgent.Peek().Position < _ordinary.Peek().Position);

    public void Add(Command command)
    {
        _lastPosition++;
        if (!PacedFrames.IsLock(command.Kind))
            Writes += command.Kind == PrimitiveKind.Session ? 0 : 1;
        else if (command.MayOvertake(Writes) && (_delayedLocks.Count == 0 || !_delayedLocks.ContainsKey(NameOf(command))))
        {
            _urgent.Enqueue((command, _lastPosition));
            return;
        }
        else
            _delayedLocks[NameOf(command)] = _lastPosition;
        _ordinary.Enqueue((command, _lastPosition));
    }

    /// <summary>Forgets all calls without notifying them.</summary>
    public void Clear()
    {
        _ordinary.Clear();
        _urgent.Clear();
        _delayedLocks.Clear();
    }

    public Command TakeFirst()
    {
        if (IsUrgentFirst)
            return TakeUrgent();
        var (command, position) = _ordinary.Dequeue();
        if (PacedFrames.IsLock(command.Kind) && NameOf(command) is var name && _delayedLocks.GetValueOrDefault(name) == position)
            _delayedLocks.Remove(name);
        return command;
    }

    public Command TakeUrgent() => _urgent.Dequeue().Command;

    private static string NameOf(Command command) => Encoding.UTF8.GetString(command.Name);
}
