using Quorate.Simulation.Tests.Health;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Simulation.Tests.History;

/// <summary>Tests the receipts with which a single PBFT member proves that a peer runs on an older copy (storage.md §6.5).</summary>
[Trait("Tier", "Slow")]
public class ReceiptTests
{
    private const byte NonceTag = 1;
    private const byte DirectoryTag = 5;
    private const byte AckTag = 6;
    private const byte ReceiptTag = 41;

    /// <summary>With two copies, member 2 has missed the writes, so that it cannot recognize the copies.</summary>
    [Theory, InlineData(3, false), InlineData(2, true)]
    public void One_witness_stops_more_copies_than_pbft_tolerates(int count, bool witnessRestarts)
    {
        var cluster = new OperatedCluster(4, "pbft");
        cluster.StartReady();
        int[] copied = [.. Enumerable.Range(5 - count, count)];
        if (count == 2)
            cluster.Kill(2);
        var copies = Array.ConvertAll(copied, id => cluster[id].Disk.Copy(7));
        cluster.Write();
        cluster.Kill(copied);
        cluster.Run(6_000_000);
        if (witnessRestarts)
        {
            cluster.Kill(1);
            cluster.Start(1, 2);
        }

        foreach (var (id, copy) in copied.Zip(copies))
        {
            cluster[id].Disk = copy;
            cluster[id].Start();
        }

        cluster.Keep(() => !cluster.Members.Any(OperatedCluster.Serves), "CopiesWait", 8_000_000);
        Assert.All(cluster.Members, static m => Assert.Matches("permanently lost.*restore a backup", m.Member.Health.Quorum.Loss));
        Assert.DoesNotContain(cluster.LogLines, static line => line.Contains("quorate recover"));
    }

    [Fact]
    public void A_forged_or_replayed_receipt_stops_no_member()
    {
        var cluster = new OperatedCluster(4, "pbft");
        cluster.StartReady();
        cluster.Write();
        var earlier = cluster[4].Member.Store.History.Receipts[1];
        cluster.Kill(1);
        cluster.StartReady(1);
        cluster.Write();
        var present = cluster[4].Member.Store.History.Receipts[1];
        Assert.NotEqual(earlier.Run, present.Run);

        foreach (var receipt in new[] { earlier, present, earlier with { Written = ulong.MaxValue }, present with { ProcessNonce = 1 } })
        {
            Accuse(cluster, present, receipt);
            Assert.False(cluster[1].Member.HasOlderCopy);
        }
    }

    /// <summary>Makes member 4 object to a process of member 1.</summary>
    private static void Accuse(OperatedCluster cluster, ProgressReceipt process, ProgressReceipt proof)
    {
        var accuser = cluster[1].Member.Facts.Of(new ReplicaId(4))!.Value;
        var (run, atStart, written, _, _) = accuser.Directory;
        var w = new ByteWriter(256);
        Write(NonceTag, [accuser.ProcessNonce], []);
        Write(DirectoryTag, [run, atStart, written], [1, 0]);
        Write(AckTag, [process.Run, process.ProcessNonce], [1]);
        Write(ReceiptTag, [proof.Run, proof.ProcessNonce, proof.Written, proof.Code], []);
        Assert.True(cluster[1].Member.OnFrame(new Sender(new ReplicaId(4), cluster[4].Directory, 1), FrameKind.Facts, w.Written));
        cluster[1].WakeAfter(1);
        cluster.Run(10_000);

        void Write(byte tag, ulong[] numbers, byte[] flags)
        {
            w.Byte(tag);
            w.Int32(numbers.Length * sizeof(ulong) + flags.Length);
            Array.ForEach(numbers, w.UInt64);
            w.Bytes(flags);
        }
    }
}
