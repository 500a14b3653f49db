using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.Migration.Files;

/// <summary>An entry of an access control list.</summary>
internal readonly record struct ZooKeeperAcl(int Permissions, string Scheme, string Id);

/// <summary>Numbers the distinct access control lists of a tree.</summary>
internal sealed class AclTable
{
    public const int Missing = -1;
    public const int Open = 0;
    public const int ReadOnly = 1;

    private readonly List<ZooKeeperAcl[]> _lists = [];

    private readonly Dictionary<ZooKeeperAcl[], int> _numbers = new(
        EqualityComparer<ZooKeeperAcl[]>.Create((a, b) => a.AsSpan().SequenceEqual(b), list => list.Aggregate(0, HashCode.Combine))
    );

    public AclTable()
    {
        Intern([new ZooKeeperAcl(TreePerms.All, "world", "anyone")]);
        Intern([new ZooKeeperAcl(TreePerms.Read, "world", "anyone")]);
    }

    public ZooKeeperAcl[] this[int number] => _lists[number];

    public static string Text(ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetString(bytes);

    public int Intern(ZooKeeperAcl[] list)
    {
        if (_numbers.TryGetValue(list, out int number))
            return number;
        _lists.Add(list);
        return _numbers[list] = _lists.Count - 1;
    }

    public int Read(ref RecordReader record)
    {
        int count = record.ReadInt();
        if (count == -1)
            return Open;
        var entries = new List<ZooKeeperAcl>();
        for (; count != 0; count--)
            entries.Add(new ZooKeeperAcl(record.ReadInt(), Text(record.ReadBuffer()), Text(record.ReadBuffer())));
        return Intern([.. entries]);
    }
}
