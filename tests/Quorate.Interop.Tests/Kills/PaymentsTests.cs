using System.Globalization;
using Quorate.Interop.Tests.Ground;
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
        using var members = Ensemble.Start(zookeeper: false, 3, new Setting { TickTime = 1000 });
        string scratch = Path.Combine(Mode.Scratch, "payments"),
            connection = members.Servers + ";sessionTimeout=00:00:03";
        var made = Child.Run(scratch, [Mode.Quorate, "groups", "create", "pay", "--partitions", "4", "--servers", members.Servers], 60);
        Assert.True(made.Code == 0, made.Err);
        var chance = new Random(1);
        var paid = new SortedDictionary<string, int>(StringComparer.Ordinal);
        for (int kill = 0; kill < s_kills; kill++)
        {
            using var payers = Start(scratch, $"payers{kill}", connection, "pay", kill * 10);
            WaitFor(() => Lines(payers, "paid").Any(), "somebody pays:\n" + payers.ErrText);
            if (kill == s_kills / 2)
                members[0].Kill();
            Thread.Sleep(chance.Next(200));
            payers.KillHard();
            if (kill == s_kills / 2)
                members[0].Start();
            foreach (string[] line in Lines(payers, "paid"))
                paid[line[1]] = Number(line[2]);
        }
        using var sum = Start(scratch, "sum", connection, "paid", 0);
        Assert.True(
            sum.WaitForExit(60) && sum.ExitCode == 0,
            "the accounts cannot be read:\n" + sum.OutText + sum.ErrText + members.Words()
        );
        Assert.Equal("0", Lines(sum, "sum").Single()[1]);
        var receipts = Lines(sum, "receipt").ToDictionary(static line => line[1], static line => Number(line[2]));
        Assert.NotEmpty(paid);
        foreach (var (payer, last) in paid)
            Assert.InRange(receipts.GetValueOrDefault(payer), last, last + 1); // the next one may have happened unheard
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
