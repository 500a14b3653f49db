using System.Globalization;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Typed;

/// <summary>Messages between clients that are processes of their own, at three members of which one is killed.</summary>
public sealed class MessagesTests
{
    [Fact]
    public void Everybody_hears_everybody_in_order_and_goes_on_when_a_member_is_killed()
    {
        using var members = ProcessCluster.Start(3);
        ChildProcess[] clients = [.. Enumerable.Range(0, 3).Select(i => Start(members.Servers, "messages", i))];
        try
        {
            AllHearAll(clients, "all hear all");
            Each(clients, static numbers => Assert.Equal(numbers.Order(), numbers));
            members[0].Kill();
            AllHearAll(clients, "they go on without a member");
            Each(clients, static numbers => Assert.Equal(numbers.Distinct(), numbers));
        }
        catch (Exception failed)
        {
            throw new InvalidOperationException(
                $"{failed.Message}\n{string.Join('\n', clients.Select(c => c.Output + c.Error))}\n{members.Output()}",
                failed
            );
        }
        finally
        {
            foreach (var client in clients)
                client.Dispose();
        }
    }

    /// <summary>Ten more of each than until now.</summary>
    private static void AllHearAll(ChildProcess[] clients, string what)
    {
        int[,] before = new int[3, 3];
        for (int i = 0; i < 9; i++)
            before[i / 3, i % 3] = Heard(clients[i / 3], i % 3).Count;
        Wait.Until(() => Enumerable.Range(0, 9).All(i => Heard(clients[i / 3], i % 3).Count >= before[i / 3, i % 3] + 10), what);
    }

    private static void Each(ChildProcess[] clients, Action<List<int>> check)
    {
        foreach (var client in clients)
            for (int from = 0; from < 3; from++)
                check(Heard(client, from));
    }

    private static List<int> Heard(ChildProcess client, int from) =>
        [.. Lines(client, "heard").Where(line => line[1] == $"{from}").Select(line => int.Parse(line[2], CultureInfo.InvariantCulture))];
}
