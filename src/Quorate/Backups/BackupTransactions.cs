using Quorate.Primitives.Transactions;
using Quorate.Runtime.Bootstrap;
using Quorate.Wire;

namespace Quorate.Backups;

/// <summary>
/// Finishes the transactions that were prepared at a backup's cut, with the commands that the restored cluster would run
/// (transactions.md §4). It changes only the states in memory.
/// </summary>
internal sealed class BackupTransactions(OfflineReplica root)
{
    private readonly OfflineCommands _root = new(root.Sessions);

    /// <exception cref="InvalidDataException">A transaction cannot be finished.</exception>
    public void Resolve(OfflineReplica partition)
    {
        var commands = new OfflineCommands(partition.Sessions);
        foreach (var id in RowLocks.AllPrepared(BackupLoader.MachineOf(partition).Store.Stored))
        {
            bool isCommitted = Run(_root, TransactionOperation.Ask, id, static _ => { });
            for (bool isFinished = false; !isFinished; ) // a large transaction takes several commands
                isFinished = Run(commands, TransactionOperation.Resolve, id, w => w.Bool(isCommitted));
        }
    }

    /// <summary>Returns whether the answer is Done instead of No.</summary>
    private static bool Run(OfflineCommands commands, TransactionOperation operation, TransactionId id, Action<ByteWriter> arguments)
    {
        var answer = commands.Execute(PrimitiveKind.Transaction, TransactionLog.Name, (byte)operation, w =>
        {
            id.Write(w);
            arguments(w);
        });
        return (AnswerCode)answer.Byte() switch
        {
            AnswerCode.Done => true,
            AnswerCode.No => false,
            var code => throw new InvalidDataException(
                $"the backup's transaction {id} cannot be finished: {(code == AnswerCode.Invalid ? answer.Text() : code)}. Use another backup"
            ),
        };
    }
}
