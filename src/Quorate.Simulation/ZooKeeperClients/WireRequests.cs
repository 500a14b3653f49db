using Quorate.ZooKeeper;

namespace Quorate.Simulation.ZooKeeperClients;

/// <summary>An access control list entry in wire form.</summary>
internal sealed record WireAcl(int Perms, string Scheme, string Id);

/// <summary>Encodes the bodies of requests with more than two fields.</summary>
internal static class WireRequests
{
    public static void Create(
        ByteWriter w,
        ReadOnlySpan<byte> path,
        ReadOnlySpan<byte> data,
        IReadOnlyList<WireAcl> acls,
        int flags,
        long? ttl = null
    )
    {
        w.JuteBuffer(path);
        w.JuteBuffer(data);
        Acls(w, acls);
        w.JuteInt(flags);
        if (ttl is { } millis)
            w.JuteLong(millis);
    }

    public static void Acls(ByteWriter w, IReadOnlyList<WireAcl> acls)
    {
        w.JuteInt(acls.Count);
        foreach (var acl in acls)
        {
            w.JuteInt(acl.Perms);
            w.JuteString(acl.Scheme);
            w.JuteString(acl.Id);
        }
    }
}
