using System.Globalization;

namespace Quorate.Lab.Chaos.Clients;

/// <summary>
/// A rotating set of keys. Each is retired after a number of uses, to keep its history short enough for the linearizability check.
/// </summary>
/// <param name="width">The number of keys in use at a time.</param>
/// <param name="uses">The approximate number of uses of each key.</param>
/// <param name="under">The parent path, with a slash, under which nodes are created in advance; null for none.</param>
internal sealed class KeySpace(int width, int uses, string? under, NodeCreator creator)
{
    private const int Ahead = 64;
    private readonly int[] _keys = [.. Enumerable.Range(0, width)];
    private readonly int[] _used = new int[width];
    private readonly HashSet<int> _ready = [];
    private int _next = width;
    private int _wanted;

    /// <summary>Gets the exclusive upper bound of all keys used so far.</summary>
    public int End => _next;

    /// <summary>Gets whether the nodes of the current keys exist.</summary>
    public bool IsReady => under is null || _keys.All(_ready.Contains);

    public void Prepare()
    {
        if (under is null)
            return;
        for (; _wanted < _next + Ahead; _wanted++)
        {
            int key = _wanted;
            creator.Enqueue(ChaosWorkload.Root + under + key.ToString(CultureInfo.InvariantCulture), new byte[8], () => _ready.Add(key));
        }
    }

    public int Take(ref Prng prng)
    {
        int at = (int)prng.Below(_keys.Length);
        if (++_used[at] > uses && (under is null || _ready.Contains(_next)))
        {
            _keys[at] = _next++;
            _used[at] = 0;
            if (_next + (Ahead / 2) > _wanted)
                Prepare();
        }
        return _keys[at];
    }
}
