namespace Quorate.Simulation.Scenarios;

/// <summary>Checks LockExclusion: two clients never consider themselves the owner of an ephemeral node at the same time.</summary>
internal sealed class ScriptedLockChecker
{
    private readonly SortedDictionary<string, string> _holders = new(StringComparer.Ordinal);

    public string? HolderOf(string path) => _holders.GetValueOrDefault(path);

    public void AssumeHeld(string path, string client)
    {
        if (_holders.TryGetValue(path, out string? other) && other != client)
            throw new BreachException("LockExclusion", $"{client} and {other} both consider themselves the owner of {path}");
        _holders[path] = client;
    }

    public void StopAssumingHeld(string path, string client)
    {
        if (HolderOf(path) == client)
            _holders.Remove(path);
    }
}
