using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Typed;

/// <summary>The promises of docs/build/primitives/transactions.md, on three real members and a group of four partitions.</summary>
public sealed class TransactionTests(TransactionTests.Bank bank) : IClassFixture<TransactionTests.Bank>
{
    [Fact]
    public void Every_contending_client_commits_and_a_reader_of_all_accounts_gets_through() =>
        Assert.Equal(17, bank.Run("contend", 5, "client").Count);

    [Fact]
    public void A_transaction_with_nine_thousand_changes_is_finished() =>
        Assert.Equal("9000", bank.Run("large", 9_000, "entries").Single()[1]);

    [Fact]
    public void The_count_of_a_queue_includes_the_item_of_every_visible_transaction() =>
        Assert.Equal("0", bank.Run("outbox", 150, "halves").Single()[1]);

    public sealed class Bank : IDisposable
    {
        private readonly ProcessCluster _members = ProcessCluster.Start(3);

        public Bank()
        {
            string[] create = [TestedCommand.Path, "groups", "create", "bank", "--partitions", "4", "--servers", _members.Servers];
            var made = ChildProcess.Run(create);
            if (made.Code != 0)
                Dispose();
            Assert.True(made.Code == 0, made.Error);
        }

        /// <summary>Runs a scenario of Worker/Transactions.cs, and returns the lines of its output that begin with a word.</summary>
        public List<string[]> Run(string scenario, int count, string word)
        {
            using var worker = Start(_members.Servers, "transactions:" + scenario, count);
            Assert.True(worker.WaitForExit(90) && worker.ExitCode == 0, worker.Output + worker.Error + _members.Output());
            return [.. Lines(worker, word)];
        }

        public void Dispose() => _members.Dispose();
    }
}
