using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Filters out the messages that a subscription has already received, possibly from another member.</summary>
internal sealed class MessageDeduplicator
{
    /// <summary>The maximum number of member incarnations, one per start, that are tracked. The oldest is evicted.</summary>
    private const int MaxIncarnations = 1024;

    private readonly List<MessageId> _last = [];

    public bool IsNew(in MessageId name)
    {
        if (name.Source == 0)
            return true;
        for (int i = 0; i < _last.Count; i++)
        {
            // Incarnations are derived from clocks, which may have been set back, so they cannot be ordered.
            if (_last[i].Source != name.Source || _last[i].Incarnation != name.Incarnation)
                continue;
            bool isNew = name.Number > _last[i].Number;
            Mutants.Swap(Mutant.MessageHeardTwice, ref isNew, true);
            if (isNew)
                _last[i] = name;
            return isNew;
        }
        if (_last.Count == MaxIncarnations)
            _last.RemoveAt(0);
        _last.Add(name);
        return true;
    }
}
