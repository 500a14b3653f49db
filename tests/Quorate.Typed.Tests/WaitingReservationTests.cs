using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Checks that a command that waits for its turn does not use up its client's command numbers (transactions.md §6).</summary>
public class WaitingReservationTests
{
    [Fact]
    public void A_waiting_reservation_is_returned_when_768_later_commands_have_arrived()
    {
        const long Waiting = 3;
        var cluster = new TypedCluster();
        var client = cluster.Connect();
        Reserve(client, number: 1, ticket: 1);
        Reserve(client, number: 2, ticket: 2);
        Assert.Equal((AnswerCode.Done, AnswerCode.No), (client.AwaitAnswer(1), client.AwaitAnswer(2)));
        Reserve(client, Waiting, ticket: 2);
        for (long number = Waiting + 1; number < Waiting + 768; number++)
            client.Change(number, "other", ("k", "v"));
        client.AwaitAnswer(Waiting + 767);
        Assert.DoesNotContain(client.Received, IsRefusal);

        client.Changed(Waiting + 768, "other", ("k", "v"));
        Assert.Contains(client.Received, IsRefusal);
        Assert.Equal((ClientFrame.Command, Waiting, AnswerCode.Locked, ""), client.AwaitRefused());
    }

    private static bool IsRefusal(ReceivedFrame frame) => frame.Kind == MemberFrame.Refused;

    private static void Reserve(RawClient client, long number, long ticket) =>
        client.Command(number, 0, PrimitiveKind.Transaction, "M", (byte)TransactionOperation.Reserve, w =>
        {
            var check = new ByteWriter();
            default(FenceMark).Write(check);
            check.Int32(1);
            new DataChange { Action = DataAction.Check, Key = "k"u8 }.Write(check);
            w.Int32(1);
            new TransactionPart
            {
                Kind = PrimitiveKind.Map,
                Name = "M"u8,
                Operation = (byte)DataOperation.Change,
                Arguments = check.Written,
            }.Write(w);
            w.Int64(ticket);
        });
}
