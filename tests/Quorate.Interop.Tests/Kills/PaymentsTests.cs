using System.Globalization;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Kills;

/// <summary>
/// Transactions over four partitions whose clients are killed, ten at a time and each at another step. All of a payment happened or
/// nothing, and nothing that was acknowledged is lost.
/// </summary>
public sealed class PaymentsTests
{
    private static readonly int s_kills = Amounts.Full ? 100 : 5;

    [Fact]
    public void Payments_whose_clients_are_killed_happen_whole_or_not_at_all()
    {
        using var members = ProcessCluster.Start(3, new ClusterOptions { TickTime = 1000, ElectionTimeoutMs = null });
        string connection = members.Servers + ";sessionTimeout=00:00:03";
        var made = TestedCommand.Run("groups", "create", "pay", "--partitions", "4", "--servers", members.Servers);
        Assert.True(made.Code == 0, made.Error);
        var chance = new Random(1);
        var paid = new SortedDictionary<string, int>(StringComparer.Ordinal);
        for (int kill = 0; kill < s_kills; kill++)
        {
            using var payers = Start(connection, "pay", kill * 10);
            Wait.Until(() => Lines(payers, "paid").Any(), "somebody pays:\n" + payers.Error);
            if (kill == s_kills / 2)
                members[0].Kill();
            Thread.Sleep(chance.Next(200));
            payers.Kill();
            if (kill == s_kills / 2)
                members[0].Start();
            foreach (string[] line in Lines(payers, "paid"))
                paid[line[1]] = Number(line[2]);
        }
        using var sum = Start(connection, "paid", 0);
        Assert.True(sum.WaitForExit(60) && sum.ExitCode == 0, "the accounts cannot be read:\n" + sum.Output + sum.Error + members.Output());
        Assert.Equal("0", Lines(sum, "sum").Single()[1]);
        var receipts = Lines(sum, "receipt").ToDictionary(static line => line[1], static line => Number(line[2]));
        Assert.NotEmpty(paid);
        foreach (var (payer, last) in paid)
            Assert.InRange(receipts.GetValueOrDefault(payer), last, last + 1); // the next one may have happened unheard
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
