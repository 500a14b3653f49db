using System.Buffers.Binary;
using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.Direct;

/// <summary>Decodes the results of <see cref="ZnodeOperations"/>. A correct member has confirmed each, so it is well-formed.</summary>
internal static class ZnodeResults
{
    public static int ReadError(ReadOnlySpan<byte> result) => BinaryPrimitives.ReadInt32LittleEndian(result);

    public static ReadOnlyMemory<byte> ReadData(ReadOnlyMemory<byte> result) => result[(sizeof(int) + TreeStat.Size)..];

    public static ZnodeEntry? Entry(string action, ReadOnlyMemory<byte> result)
    {
        int error = ReadError(result.Span);
        if (error == TreeError.NoNode)
            return null;
        if (error != TreeError.Ok)
            throw ExceptionOf(action, error, isCreate: false);
        var stat = TreeStat.Read(result.Span[sizeof(int)..]);
        return new ZnodeEntry(ReadData(result), stat.Version, stat.NumChildren);
    }

    public static string[]? Children(string action, ReadOnlySpan<byte> result)
    {
        if (result.IsEmpty)
            throw new InvalidOperationException($"Cannot {action}: this needs release 0.3.0. Finish upgrading all members.");
        var r = new ByteReader(result);
        int error = r.Int32();
        if (error == TreeError.NoNode)
            return null;
        if (error == ChildList.TooLong)
        {
            throw new InvalidOperationException(
                $"Cannot {action}: a list may have {ChildList.MaxCount} children, and {ChildList.MaxNameBytes} bytes of names. "
                    + "Spread the children over several parents."
            );
        }
        if (error != TreeError.Ok)
            throw ExceptionOf(action, error, isCreate: false);
        string[] names = new string[r.Count(sizeof(int))];
        for (int i = 0; i < names.Length; i++)
            names[i] = r.Text();
        return names;
    }

    public static string CreatedPath(ReadOnlySpan<byte> result) => Encoding.UTF8.GetString(new TreeResult(result).Path);

    public static int NewVersion(ReadOnlySpan<byte> result) => new TreeResult(result).Stat.Version;

    public static void ThrowIfWriteFailed(string action, ReadOnlySpan<byte> result)
    {
        var record = new TreeResult(result);
        if (record.Error != TreeError.Ok)
            throw ExceptionOf(action, record.Error, record.Op == TreeOp.Create);
    }

    private static Exception ExceptionOf(string action, int error, bool isCreate)
    {
        string reason = error switch
        {
            TreeError.NoNode => isCreate ? "its parent does not exist. Create the parent first" : "the znode does not exist",
            TreeError.BadVersion => "the znode does not have the expected version. Read it again",
            TreeError.NoChildrenForEphemerals => "its parent is ephemeral, and cannot have children",
            TreeError.NodeExists => "the znode already exists",
            TreeError.NotEmpty => "the znode has children. Delete them first",
            TreeError.QuotaExceeded => "the change would exceed a quota. Delete data, or raise the quota",
            TreeError.NoAuth => "an ACL denies it to this client's Identity. Use the key of an owner",
            _ => $"the members refuse the request as invalid, with ZooKeeper error {error}",
        };
        string message = $"Cannot {action}: {reason}.";
        return error == TreeError.NoAuth ? new QuorateNotAllowedException(message)
            : Enum.IsDefined((ZnodeError)error) ? new QuorateZnodeException((ZnodeError)error, message)
            : new ArgumentException(message);
    }
}
