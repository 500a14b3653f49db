using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>What a subscription has heard, over all members to which its client goes: nothing is heard twice.</summary>
internal sealed class HeardMessages
{
    /// <summary>Lives of members, of which there is one a start. The oldest are forgotten.</summary>
    private const int MostLives = 1024;

    private readonly List<MessageName> _last = [];

    public bool IsNew(in MessageName name)
    {
        if (name.Source == 0) return true;
        for (int i = 0; i < _last.Count; i++)
        {
            // Clocks give lives their names, and may have been set back: of two nobody can say here which is the later one.
            if (_last[i].Source != name.Source || _last[i].Life != name.Life) continue;
            bool isNew = name.Number > _last[i].Number;
            Mutants.Swap(Mutant.MessageHeardTwice, ref isNew, true);
            if (isNew) _last[i] = name;
            return isNew;
        }
        if (_last.Count == MostLives) _last.RemoveAt(0);
        _last.Add(name);
        return true;
    }
}
