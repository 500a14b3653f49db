namespace Quorate.Primitives.Tree;

/// <summary>One decoded operation of a request. Only the fields of that operation are set.</summary>
internal ref struct SubRequest
{
    public TreeOp Op;
    public ReadOnlySpan<byte> Path;
    public ReadOnlySpan<byte> Data;
    public ReadOnlySpan<byte> Acl;
    public bool DataIsNull;
    public int Flags;
    public int Version;
    public long Ttl;

    public readonly bool IsCreate => Op is TreeOp.Create or TreeOp.Create2 or TreeOp.CreateContainer or TreeOp.CreateTtl;

    public readonly bool IsSequential => Flags is 2 or 3 or 6;

    /// <summary>Reads an operation's fields. An unsupported operation fails the reader.</summary>
    public static SubRequest Read(TreeOp op, scoped ref ByteReader r)
    {
        var sub = new SubRequest { Op = op };
        switch (op)
        {
            case TreeOp.Create or TreeOp.Create2 or TreeOp.CreateContainer or TreeOp.CreateTtl:
                sub.Path = r.Sized();
                sub.Data = ReadData(ref r, out sub.DataIsNull);
                sub.Acl = ReadAcl(ref r);
                sub.Flags = r.Int32();
                sub.Ttl = r.Int64();
                break;
            case TreeOp.Delete or TreeOp.Check:
                sub.Path = r.Sized();
                sub.Version = r.Int32();
                break;
            case TreeOp.SetData:
                sub.Path = r.Sized();
                sub.Data = ReadData(ref r, out sub.DataIsNull);
                sub.Version = r.Int32();
                break;
            case TreeOp.DeleteContainer:
                sub.Path = r.Sized();
                break;
            default:
                r.Fail();
                break;
        }
        return sub;
    }

    /// <summary>Reads an access list including its count. Returns an empty span for the null list.</summary>
    public static ReadOnlySpan<byte> ReadAcl(scoped ref ByteReader r)
    {
        var whole = r;
        int count = r.Int32();
        for (int i = 0; i < count && r.Ok; i++)
        {
            r.Int32();
            r.Sized();
            r.Sized();
        }
        return count < 0 || !r.Ok ? default : whole.Bytes(r.Position - whole.Position);
    }

    public static ReadOnlySpan<byte> ReadData(scoped ref ByteReader r, out bool isNull)
    {
        int length = r.Int32();
        isNull = length == -1;
        return isNull ? default : r.Bytes(length);
    }
}
