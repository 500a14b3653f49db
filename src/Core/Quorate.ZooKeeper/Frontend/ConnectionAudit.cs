using System.Globalization;
using System.Text;
using Quorate.Primitives.Tree;
using Quorate.Runtime.Frontends;
using static Quorate.ZooKeeper.AuditNames;

namespace Quorate.ZooKeeper;

/// <summary>Records the writes and the failed logins of one connection in the audit log.</summary>
internal sealed class ConnectionAudit(IAudit audit, Connection connection)
{
    /// <summary>The number of parts of a multi that a record names.</summary>
    private const int NamedPaths = 16;

    private const int MaxPathBytes = 1024;

    private readonly AuditedClient _records = new(audit, connection);

    public void RefuseLogin(string user, string reason) => _records.Refuse(user, "login", "", IAudit.Refused + reason);

    /// <summary>Begins the record of an accepted write, from its tree request.</summary>
    public void BeginWrite(string user, ReadOnlySpan<byte> request)
    {
        var r = new ByteReader(request);
        r.Sized();
        var op = (TreeOp)r.Byte();
        _records.Begin(user, NameOf(op), op == TreeOp.Multi ? DescribeParts(ref r) : DescribePath(r.Sized()));
    }

    /// <summary>Completes the record of the oldest write, from its tree result.</summary>
    public void EndWrite(ReadOnlySpan<byte> record, long zxid)
    {
        var result = new TreeResult(record);
        int error = result.Error;
        while (result.IsMulti && result.Failed && error is ErrorCode.Ok or ErrorCode.RuntimeInconsistency && result.Next())
            error = result.Error;
        _records.End(error == ErrorCode.Ok ? IAudit.Done : string.Create(CultureInfo.InvariantCulture, $"error {error}"), zxid);
    }

    /// <summary>Records a write that this member refused before it was numbered. The paths of a multi are not decoded.</summary>
    public void RefuseWrite(string user, int op, JuteReader body, int error, ByteWriter scratch)
    {
        if (op is OpCode.Sync or OpCode.Check)
            return;
        scratch.Clear();
        var path = op is OpCode.Multi or OpCode.Reconfig ? default : body.String(scratch, out _);
        string reason = error switch
        {
            ErrorCode.SystemError => "the disks or the memory are full",
            ErrorCode.NotReadOnly => "the member is in read-only mode",
            _ => "the request is malformed or too large",
        };
        _records.Refuse(user, op == OpCode.Reconfig ? "reconfig" : NameOf((TreeOp)op), DescribePath(path), IAudit.Refused + reason);
    }

    /// <summary>Records the outcome of all pending writes as unknown, because the client has disconnected.</summary>
    public void Leave() => _records.Leave();

    /// <summary>Decodes only the start of a long path, because the record is kept until the write is decided.</summary>
    private static string DescribePath(ReadOnlySpan<byte> path) =>
        path.Length <= MaxPathBytes
            ? Encoding.UTF8.GetString(path)
            : string.Create(
                CultureInfo.InvariantCulture,
                $"{Encoding.UTF8.GetString(path[..MaxPathBytes])}[{path.Length - MaxPathBytes} bytes omitted]"
            );

    private static string DescribeParts(ref ByteReader r)
    {
        var parts = new List<string>();
        int count = r.Int32();
        for (int i = 0; i < Math.Min(count, NamedPaths) && r.Ok; i++)
        {
            var part = SubRequest.Read((TreeOp)r.Byte(), ref r);
            parts.Add($"{NameOf(part.Op)} {DescribePath(part.Path)}");
        }
        if (count > NamedPaths)
            parts.Add(string.Create(CultureInfo.InvariantCulture, $"and {count - NamedPaths} more"));
        return string.Join(", ", parts);
    }
}
