namespace Quorate.Runtime.Joining;

/// <summary>What a managed member announces on its links for the autopilot. A member of release 0.3.0 announces none.</summary>
/// <param name="Setting">Its setting <c>voters</c>.</param>
/// <param name="Target">The target number of voters if it leads, and otherwise 0 (joining.md §5.1).</param>
/// <param name="IsWaiting">Whether it waits for absent members to be replaced (joining.md §5.2).</param>
internal readonly record struct ManagedFact(int Setting, int Target, bool IsWaiting)
{
    public static ManagedFact Read(ref ByteReader r)
    {
        var fact = new ManagedFact(r.Byte(), r.Byte(), r.Bool());
        if (Math.Max(fact.Setting, fact.Target) > Limits.MaxVoters)
            r.Fail();
        return fact;
    }

    public void Write(ByteWriter w) => w.Sized([(byte)Setting, (byte)Target, Convert.ToByte(IsWaiting)]);
}
