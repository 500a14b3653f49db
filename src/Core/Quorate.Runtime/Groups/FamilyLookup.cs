using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>Asks whether a map in the group of a partition has keys of a family.</summary>
internal sealed record FamilyQuestion(int Partition, PrimitiveKind Kind, byte[] Name, KeyFamily Family);

/// <summary>Collects the members' answers to a <see cref="FamilyQuestion"/> (keys.md §8).</summary>
internal sealed class FamilyLookup(long id, FamilyQuestion question, long startMicros)
{
    private readonly List<Action> _waiters = [];

    public long Id => id;
    public FamilyQuestion Question => question;
    public long StartMicros => startMicros;

    /// <summary>Gets the members whose answers are missing.</summary>
    public List<ReplicaId> Awaited { get; } = [];

    public bool IsSettled { get; private set; }

    /// <summary>Gets another family that the map has, unless a member has found the one in question.</summary>
    public KeyFamily Conflict { get; private set; }

    public bool HasPassed => IsSettled && !Conflict.IsKnown;

    /// <summary>Calls an action when this pending lookup is settled, which can be in the turn of any partition.</summary>
    public void WhenSettled(Action waiter) => _waiters.Add(waiter);

    public void OnAnswer(ReplicaId from, KeyFamily recorded)
    {
        if (IsSettled)
            return;
        Awaited.Remove(from);
        bool agrees = recorded == question.Family;
        if (recorded.IsKnown)
            Conflict = agrees ? default : recorded;
        if (agrees || Awaited.Count == 0)
            Settle();
    }

    public void Settle()
    {
        IsSettled = true;
        Awaited.Clear();
        _waiters.ForEach(static waiter => waiter());
        _waiters.Clear();
    }
}
