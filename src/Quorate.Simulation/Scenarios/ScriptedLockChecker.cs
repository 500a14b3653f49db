namespace Quorate.Simulation.Scenarios;

/// <summary>
/// Checks LockExclusion for every ephemeral node that a script creates: two clients never consider themselves its owner at the same time.
/// </summary>
internal sealed class ScriptedLockChecker
{
    private readonly SortedDictionary<string, string> _holders = new(StringComparer.Ordinal);

    public string? HolderOf(string path) => _holders.GetValueOrDefault(path);

    public void AssumeHeld(string path, string client)
    {
        if (_holders.TryGetValue(path, out string? other) && other != client) throw new BreachException("LockExclusion", $"{client} owns {path}, and {other} believes the same of itself");
        _holders[path] = client;
    }

    public void StopAssumingHeld(string path, string client)
    {
        if (HolderOf(path) == client) _holders.Remove(path);
    }
}
