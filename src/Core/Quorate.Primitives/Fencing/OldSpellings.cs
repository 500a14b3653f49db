using System.Text;
using Quorate.Wire;

namespace Quorate.Primitives.Fencing;

/// <summary>
/// Merges the marks that <see cref="InitialFences"/> stored for one lock under different spellings of its group. It tries both cases of
/// each letter and follows only the prefixes that some mark has.
/// </summary>
internal sealed class OldSpellings(FenceMarks marks)
{
    // Bounds on the work and on the size of one log entry. Real programs use one or two spellings.
    internal const int MaxSpellings = 16;
    internal const int MaxLookups = 4096;

    private static readonly byte[] s_default = Encoding.UTF8.GetBytes(GroupRow.DefaultName);
    private readonly ByteWriter _key = new(128);
    private int _spellings;
    private int _lookups;

    /// <summary>Removes the marks of a lock that has no confirmed mark.</summary>
    /// <returns>Their highest token; 0 if there are none; <see cref="long.MaxValue"/> if there are too many to visit.</returns>
    public long Take(in FenceMark fence, Rows asker)
    {
        _spellings = 0;
        _lookups = 0;
        var group = FenceName.GroupOf(fence.Name);
        var name = FenceName.LockOf(fence.Name);
        FenceMarks.BeginKey(_key, fence.Kind);
        long highest = group.IsEmpty ? TakeOne(name, asker) : 0;
        FenceMarks.BeginKey(_key, fence.Kind);
        return Math.Max(highest, TakeAll(group.IsEmpty ? s_default : group, name, asker));
    }

    private long TakeAll(ReadOnlySpan<byte> restOfGroup, ReadOnlySpan<byte> name, Rows asker)
    {
        if (++_lookups > MaxLookups)
            return long.MaxValue;
        if (!marks.HasPrefix(asker, _key.Written))
            return 0;
        if (restOfGroup.IsEmpty)
        {
            _key.Byte(FenceName.Separator);
            return TakeOne(name, asker);
        }
        int length = _key.Length;
        byte letter = restOfGroup[0];
        _key.Byte(letter);
        long highest = TakeAll(restOfGroup[1..], name, asker);
        bool hasOtherCase = char.IsAsciiLetter((char)letter);
        Mutants.Swap(Mutant.FenceSpellingsUnmerged, ref hasOtherCase, false);
        if (!hasOtherCase)
            return highest;
        _key.Length = length;
        _key.Byte((byte)(letter ^ 0x20));
        return Math.Max(highest, TakeAll(restOfGroup[1..], name, asker));
    }

    private long TakeOne(ReadOnlySpan<byte> name, Rows asker)
    {
        _key.Bytes(name);
        if (marks.Find(asker, _key.Written) is not { } mark)
            return 0;
        if (++_spellings > MaxSpellings)
            return long.MaxValue;
        marks.Remove(asker, _key.Written);
        return mark.Token;
    }
}
