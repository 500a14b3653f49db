using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>The contents of a reply to getACL. The list is immutable, so the reply can be encoded later.</summary>
/// <param name="Owner">The owner of the node, if the client has asked for it.</param>
internal readonly record struct AclReply(byte[] List, bool MasksDigests, TreeStat Stat, long? Owner)
{
    public void Write(ByteWriter w, int xid, long zxid)
    {
        int frame = w.BeginFrame();
        w.ReplyHeader(xid, zxid, ErrorCode.Ok);
        var entries = new AclReader(List);
        w.JuteInt(entries.Count);
        while (entries.Next())
            WriteEntry(w, entries);
        Stat.WriteBigEndian(w.Take(TreeStat.Size));
        if (Owner is { } owner)
            w.JuteLong(owner);
        w.EndFrame(frame);
    }

    private void WriteEntry(ByteWriter w, in AclReader entry)
    {
        w.JuteInt(entry.Perms);
        w.JuteBuffer(entry.Scheme);
        int colon = MasksDigests && entry.Scheme.SequenceEqual("digest"u8) ? entry.Id.IndexOf((byte)':') : -1;
        if (colon < 0)
        {
            w.JuteBuffer(entry.Id);
            return;
        }
        w.JuteInt(colon + 2);
        w.Bytes(entry.Id[..(colon + 1)]);
        w.Byte((byte)'x');
    }
}

/// <summary>Answers getACL for a long list when the client has read the earlier replies.</summary>
internal sealed class LongAcl(AclReply reply) : LongAnswer
{
    public override bool WriteSlice(DataTree tree, ByteWriter output, ref long left)
    {
        reply.Write(output, Xid, Zxid);
        left -= reply.List.Length;
        return true;
    }
}
