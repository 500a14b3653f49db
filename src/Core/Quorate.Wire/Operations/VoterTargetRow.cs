namespace Quorate.Wire;

/// <summary>The catalog's record of the target number of voters (joining.md §5.1). The default value stands for a missing row.</summary>
/// <param name="Voters">The target.</param>
/// <param name="Setting">The last <c>voters</c> setting that all members shared, or 0 if they have not shared one yet.</param>
internal readonly record struct VoterTargetRow(int Voters, int Setting)
{
    public static VoterTargetRow Read(ref ByteReader r) => new(r.Byte(), r.Byte());

    public byte[] Encode() => [(byte)Voters, (byte)Setting];
}
