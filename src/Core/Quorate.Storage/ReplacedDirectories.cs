namespace Quorate.Storage;

/// <summary>
/// The last known progress of the directories that peers used before their present ones. A member may run with an empty directory, and then
/// be given an older copy of its former one (storage.md §6.5).
/// </summary>
internal sealed class ReplacedDirectories
{
    internal const int MaxPerMember = 8;

    private readonly List<SeenDirectory> _directories = [];

    public SeenDirectory? Find(ReplicaId member, ulong directory)
    {
        foreach (var known in _directories)
            if (known.Member == member && known.Directory == directory)
                return known;
        return null;
    }

    /// <summary>Adds a directory. The shortest journal gives way, so that a member that keeps starting empty displaces nothing.</summary>
    internal void Add(SeenDirectory replaced)
    {
        _directories.RemoveAll(known => known.Member == replaced.Member && known.Directory == replaced.Directory);
        var others = _directories.FindAll(known => known.Member == replaced.Member);
        if (others.Count >= MaxPerMember)
            _directories.Remove(others.MinBy(static known => known.Written));
        _directories.Add(replaced);
    }

    internal void Write(ByteWriter w)
    {
        w.Int32(_directories.Count);
        foreach (var known in _directories)
            known.Write(w);
    }

    internal void Read(ref ByteReader r)
    {
        _directories.Clear();
        for (int left = r.AtEnd ? 0 : r.Count(SeenDirectory.Bytes); left > 0; left--)
            _directories.Add(SeenDirectory.Read(ref r));
    }
}
