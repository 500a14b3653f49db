namespace Quorate.Runtime;

internal sealed partial class Member
{
    /// <summary>Gets the lookups of locks in other partitions, or <see langword="null"/> where groups cannot exist.</summary>
    public Fencing.FenceLookups? Fences => Root.Fences;
}
