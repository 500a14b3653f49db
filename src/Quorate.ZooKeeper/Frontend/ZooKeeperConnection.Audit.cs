using System.Globalization;
using System.Text;
using Quorate.Primitives.Tree;
using Quorate.Runtime.Frontends;
using static Quorate.ZooKeeper.AuditNames;

namespace Quorate.ZooKeeper;

/// <summary>Records writes in the audit log.</summary>
internal sealed partial class ZooKeeperConnection
{
    private const int NamedPaths = 16,
        RefusedPathBytes = 1024;
    private readonly AuditedClient? _audited;

    public override Quorate.Wire.ClientDescription Description => new("zookeeper", "", AuditUser, Remote);

    private string AuditUser => UserOf(_identities, _connection.Certificate);

    private void AuditLogin(string refusal) => _audited?.Refuse(AuditUser, "login", "", IAudit.Refused + refusal);

    /// <summary>Begins the audit record of an accepted write, from its tree request.</summary>
    private void Audit(ReadOnlySpan<byte> request)
    {
        var r = new ByteReader(request);
        r.Sized();
        var op = (TreeOp)r.Byte();
        if (op != TreeOp.Multi)
        {
            _audited!.Begin(AuditUser, NameOf(op), Encoding.UTF8.GetString(r.Sized()));
            return;
        }
        var parts = new List<string>();
        int count = r.Int32();
        for (int i = 0; i < Math.Min(count, NamedPaths) && r.Ok; i++)
        {
            var part = SubRequest.Read((TreeOp)r.Byte(), ref r);
            parts.Add($"{NameOf(part.Op)} {Encoding.UTF8.GetString(part.Path)}");
        }
        if (count > NamedPaths)
            parts.Add(string.Create(CultureInfo.InvariantCulture, $"and {count - NamedPaths} more"));
        _audited!.Begin(AuditUser, NameOf(op), string.Join(", ", parts));
    }

    /// <summary>Records a write that this member refused before it was numbered. The paths of a multi are not decoded.</summary>
    private void AuditRefused(int op, JuteReader body, int error)
    {
        _frontend.Scratch.Clear();
        var path = op == OpCode.Multi ? default : body.String(_frontend.Scratch, out _);
        string reason = error == ErrorCode.SystemError ? "the disks or the memory are full" : "the request is malformed or too large";
        string name = Encoding.UTF8.GetString(path[..Math.Min(path.Length, RefusedPathBytes)]);
        _audited!.Refuse(AuditUser, NameOf((TreeOp)op), name, IAudit.Refused + reason);
    }

    private void Audited(ReadOnlySpan<byte> record, long zxid)
    {
        var result = new TreeResult(record);
        int error = result.Error;
        while (result.IsMulti && result.Failed && error is 0 or -2 && result.Next())
            error = result.Error;
        _audited!.End(error == 0 ? IAudit.Done : string.Create(CultureInfo.InvariantCulture, $"error {error}"), zxid);
    }
}
