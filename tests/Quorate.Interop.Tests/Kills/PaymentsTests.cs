using System.Globalization;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Kills;

/// <summary>
/// Kills ten clients at a time, each at a different step of a transaction over four partitions. Every payment must be atomic, and no
/// acknowledged payment may be lost.
/// </summary>
public sealed class PaymentsTests
{
    private static readonly int s_kills = Amounts.Full ? 100 : 3;

    [Fact]
    public void Payments_are_atomic_when_their_clients_are_killed()
    {
        using var members = ProcessCluster.Start(3, ShortSessions.Options);
        string connection = members.Servers + ";sessionTimeout=4s";
        var made = TestedCommand.Run("groups", "create", "pay", "--partitions", "4", "--servers", members.Servers);
        Assert.True(made.Code == 0, made.Error);
        var random = new Random(1);
        var paid = new SortedDictionary<string, int>(StringComparer.Ordinal);
        for (int kill = 0; kill < s_kills; kill++)
        {
            using var payers = Start(connection, "pay", kill * 10);
            Wait.Until(() => Lines(payers, "paid").Any(), "a payment is acknowledged", details: payers.Tail);
            if (kill == s_kills / 2)
                members[0].Kill();
            Thread.Sleep(random.Next(200));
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
        // The next payment may have committed without an acknowledgement.
        foreach (var (payer, last) in paid)
            Assert.InRange(receipts.GetValueOrDefault(payer), last, last + 1);
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
