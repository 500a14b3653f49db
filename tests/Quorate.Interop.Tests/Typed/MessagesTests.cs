using System.Globalization;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Typed;

/// <summary>Checks messages between client processes while one of three members is killed.</summary>
public sealed class MessagesTests
{
    [Fact]
    public void All_clients_receive_all_messages_in_order_and_continue_when_a_member_is_killed()
    {
        using var members = ProcessCluster.Start(3);
        ChildProcess[] clients = [.. Enumerable.Range(0, 3).Select(i => Start(members.Servers, "messages", i))];
        try
        {
            WaitForMessages(clients, "each client receives from all clients");
            Each(clients, static numbers => Assert.Equal(numbers.Order(), numbers));
            members[0].Kill();
            WaitForMessages(clients, "the clients continue without the killed member");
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

    /// <summary>Waits until each client has received ten further messages from each client.</summary>
    private static void WaitForMessages(ChildProcess[] clients, string what)
    {
        int[,] before = new int[3, 3];
        for (int i = 0; i < 9; i++)
            before[i / 3, i % 3] = Received(clients[i / 3], i % 3).Count;
        Wait.Until(() => Enumerable.Range(0, 9).All(i => Received(clients[i / 3], i % 3).Count >= before[i / 3, i % 3] + 10), what);
    }

    private static void Each(ChildProcess[] clients, Action<List<int>> check)
    {
        foreach (var client in clients)
            for (int from = 0; from < 3; from++)
                check(Received(client, from));
    }

    private static List<int> Received(ChildProcess client, int from) =>
        [.. Lines(client, "received").Where(line => line[1] == $"{from}").Select(line => int.Parse(line[2], CultureInfo.InvariantCulture))];
}
