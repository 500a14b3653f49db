using Quorate.Primitives;
using Quorate.Runtime.Sessions;

namespace Quorate.Growth.Tests.Harness;

/// <summary>Takes a backup from the leader, with one request at a time.</summary>
internal sealed class BackupClient(GrowthCluster cluster) : WireClient(cluster, isBigEndian: false)
{
    /// <summary>Copies the root partition, and checks that the copy has the leader's state.</summary>
    public void CopyRoot()
    {
        Cluster.ClientNetwork.IsLoopback = true; // only a local client may copy znodes with access lists
        Dial(Cluster.Leader, BackupWire.Magic);
        Request(BackupFrame.Hello, BackupWire.Version, "", "");
        Request(BackupFrame.FreezeRoot, 1);
        var copy = new PartitionStateMachine();
        copy.BeginRestore();
        for (bool isLast = false; !isLast; )
        {
            var r = Request(BackupFrame.Read, 0).Reader;
            for (var slice = r.Sized(); !slice.IsEmpty; slice = r.Sized())
                Assert.True(slice is not [StateSnapshots.MachineSlice, _, ..] || copy.RestoreSlice(slice[1..]));
            isLast = r.Bool();
            Assert.True(r.Ok && r.AtEnd);
        }
        Assert.True(copy.EndRestore());
        Assert.Equal(Member.Member.Sessions.Machine.Digest, copy.Digest);
    }

    protected override void OnFrame(ReadOnlySpan<byte> frame) => Complete(0, frame[0], 0, frame[1..]);

    private Call Request(BackupFrame kind, params object[] fields)
    {
        var call = Open(0, $"backup {kind}");
        Send([kind, .. fields]);
        return call.Wait();
    }
}
