using System.Text;
using Quorate.Runtime.Sessions;
using Quorate.Wire;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Changes the group catalog in the root state of a stopped member. It runs the regular catalog functions, but without a log.
/// </summary>
internal sealed class OfflineCatalog(SessionHost root)
{
    private readonly OfflineCommands _commands = new(root);

    /// <summary>
    /// Skips partition numbers and epochs, and returns the jump of all partitions. Each continues above the epochs of all groups, because
    /// its own may have been deleted and recreated with a higher epoch.
    /// </summary>
    public EpochJump SkipNumbers(uint highestEpoch, int randomOffset)
    {
        uint skipped = RecoveryEpochs.GroupJump + (uint)randomOffset;
        return new EpochJump(
            Execute(w =>
                {
                    w.Text("");
                    w.Int32(1_000 + randomOffset / 256);
                    w.UInt32(highestEpoch);
                    w.UInt32(skipped);
                })
                .UInt32(),
            skipped
        );
    }

    /// <summary>Allows a member id to hold replicas again.</summary>
    public void CancelDrain(byte member) =>
        Execute(
            w =>
            {
                w.Byte(member);
                w.Bool(false);
            },
            GroupOperation.Drain
        );

    /// <summary>Requests that the replicas be spread evenly once the cluster runs.</summary>
    public void Balance() => Execute(static w => w.Bool(true), GroupOperation.Balance);

    /// <summary>Records the recovery of a group, and the partitions that keep their state.</summary>
    public void RecoverGroup(string group, IReadOnlyCollection<(int Partition, ClusterConfiguration Formed, ulong Term)> kept) =>
        Execute(w =>
        {
            w.Text(group);
            w.Int32(kept.Count);
            foreach (var (partition, formed, term) in kept)
            {
                w.Int32(partition);
                w.Sized(formed.Encode());
                w.UInt64(term);
            }
        });

    /// <summary>Runs the operation, and returns the fields of its answer.</summary>
    private ByteReader Execute(Action<ByteWriter> arguments, GroupOperation operation = GroupOperation.BeginAnew)
    {
        var answer = _commands.Execute(PrimitiveKind.Groups, GroupRow.CatalogName, (byte)operation, arguments);
        var code = (AnswerCode)answer.Byte();
        if (code != AnswerCode.Done)
        {
            string reason = code == AnswerCode.Invalid ? Encoding.UTF8.GetString(answer.Sized()) : code.ToString();
            throw new InvariantException("CatalogueBeginsAnew", reason);
        }
        return answer;
    }
}
