using Quorate.Runtime.Messages;
using Quorate.Wire;

namespace Quorate.Runtime.Tests.Messages;

/// <summary>Messages between clients (docs/messages.md), at members whose links are queues.</summary>
public class MessengerTests
{
    [Fact]
    public void All_subscribers_hear_in_order_what_one_publishes_and_members_without_any_nothing()
    {
        var all = new Messengers(3);
        Talker speaker = new(all, 1),
            one = new(all, 1),
            two = new(all, 2);
        speaker.Publish("news", "nobody hears this");
        all.Run();
        Assert.Empty(all.Told);
        Assert.True(one.Listen("news") && two.Listen("news"));
        long last = 0;
        for (int i = 0; i < 5; i++)
            last = speaker.Publish("news", $"{i}");
        Assert.False(speaker.IsPassedOn(last)); // it leaves behind what protocols have to say
        all.Run();
        Assert.True(speaker.IsPassedOn(last));
        one.Take("news");
        two.Take("news");
        Assert.Equal(["0", "1", "2", "3", "4"], one.Heard);
        Assert.Equal(one.Heard, two.Heard);
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Published_and_sent_messages_of_one_client_stay_in_order(int member)
    {
        var all = new Messengers(3);
        Talker speaker = new(all, 1),
            listener = new(all, member);
        Assert.True(listener.Listen("news"));
        long[] calls = [.. Enumerable.Range(0, 6).Select(i => i % 3 == 0 ? speaker.Publish("news", $"{i}") : speaker.Send("news", $"{i}"))];
        all.Run();
        listener.Take("news");
        Assert.Equal(["0", "1", "2", "3", "4", "5"], listener.Heard);
        Assert.Equal(MessageOutcome.Taken, speaker.EndOf(calls[^1])!.Value.End);
    }

    [Theory]
    [InlineData(SendOrder.MaxWaitMicros - 1, 0, false), InlineData(SendOrder.MaxWaitMicros, 0, true), InlineData(0, 1, true)]
    public void A_sent_message_waits_for_a_lost_one_within_limits(long micros, int excessBytes, bool isReleased)
    {
        var order = new SendOrder();
        var empty = new DirectMessage(new ReplicaId(1), 1, 0, new TopicKey(TopicRole.Subscriber, "news"), 0, 0, []);
        var after = new ByteReader([.. BitConverter.GetBytes(1UL), .. BitConverter.GetBytes(1L)]);
        Assert.True(order.Receive(empty.From, ref after));

        Assert.True(order.TryHold(empty with { Value = new byte[SendOrder.MaxBytes - empty.Bytes + excessBytes] }, default));

        Assert.Equal(SendOrder.MaxWaitMicros, order.NextWake);
        Assert.Equal(isReleased, order.TryRelease(new Instant(micros, 0), out _));
    }

    [Fact]
    public void Messages_to_one_go_round_and_find_a_client_by_its_name()
    {
        var all = new Messengers(3);
        var speaker = new Talker(all, 1);
        Talker[] listeners = [new(all, 1, 1001), new(all, 2, 1002), new(all, 2, 1003), new(all, 3, 1004)];
        foreach (var listener in listeners)
            Assert.True(listener.Listen("jobs"));
        long[] sent = [.. Enumerable.Range(0, 8).Select(i => speaker.Send("jobs", $"{i}"))];
        long known = speaker.Send("jobs", "for 1003", 1003),
            there = speaker.Send("jobs", "for 3", 3);
        long stranger = speaker.Send("jobs", "for 9999", 9999),
            nobody = speaker.Send("other", "x");
        all.Run();
        foreach (var listener in listeners)
            listener.Take("jobs");
        Assert.All(sent.Append(known).Append(there), s => Assert.Equal(MessageOutcome.Taken, speaker.EndOf(s)!.Value.End));
        Assert.Equal(MessageOutcome.Nobody, speaker.EndOf(stranger)!.Value.End);
        Assert.Equal(MessageOutcome.Nobody, speaker.EndOf(nobody)!.Value.End);
        Assert.Equal([2, 2, 3, 3], listeners.Select(l => l.Heard.Count));
        Assert.Equal(["for 1003", "for 3"], listeners[2..].Select(l => l.Heard[^1]));
    }

    [Fact]
    public void Whoever_reads_slowly_loses_the_oldest_and_hears_how_many_and_nobody_else_does()
    {
        var all = new Messengers(2);
        Talker speaker = new(all, 1),
            slow = new(all, 2),
            quick = new(all, 2);
        Assert.True(slow.Listen("news") && quick.Listen("news"));
        for (int i = 0; i < Listener.MaxMessages + 10; i++)
        {
            speaker.Publish("news", $"{i}");
            if (i % 1000 != 0)
                continue;
            all.Run();
            quick.Take("news");
        }
        all.Run();
        quick.Take("news");
        slow.Take("news");
        Assert.Equal("+10 10", slow.Heard[0]);
        Assert.Equal(Listener.MaxMessages, slow.Heard.Count);
        Assert.Equal(Listener.MaxMessages + 10, quick.Heard.Count);
        Assert.DoesNotContain(quick.Heard, static h => h[0] == '+');
        Assert.Equal(10, all[2].Lost);
    }

    [Fact]
    public void A_question_is_answered_by_another_one_when_nobody_has_seen_it_and_ends_at_once_when_somebody_had()
    {
        var all = new Messengers(3);
        Talker asker = new(all, 1),
            one = new(all, 2),
            two = new(all, 3);
        Assert.True(one.Listen("sum", TopicRole.Answerer));
        long seen = asker.Ask("sum", "1+1"),
            unseen = asker.Ask("sum", "2+2");
        all.Run();
        one.Take("sum", TopicRole.Answerer, most: 1);
        Assert.Equal(["1+1"], one.Heard);
        Assert.True(two.Listen("sum", TopicRole.Answerer));
        one.Leave();
        all.Run();
        Assert.Equal(MessageOutcome.Gone, asker.EndOf(seen)!.Value.End);
        two.Take("sum", TopicRole.Answerer, most: 1);
        Assert.Equal(["2+2"], two.Heard);
        new Talker(all, 3).Reply(two.Tickets[0], "5"); // whoever was not asked is not heard
        all.Run();
        Assert.Null(asker.EndOf(unseen));
        two.Reply(two.Tickets[0], "4");
        all.Run();
        Assert.Equal((MessageOutcome.Taken, "4"), asker.EndOf(unseen));
    }

    [Fact]
    public void A_question_ends_with_its_time_and_with_the_member_that_had_it()
    {
        var all = new Messengers(2);
        Talker asker = new(all, 1),
            far = new(all, 2);
        Assert.True(far.Listen("sum", TopicRole.Answerer));
        long late = asker.Ask("sum", "1+1", millis: 100),
            gone = asker.Ask("sum", "2+2");
        all.Run();
        all.Pass(99);
        Assert.Null(asker.EndOf(late));
        all.Pass(1);
        Assert.Equal(MessageOutcome.Late, asker.EndOf(late)!.Value.End);
        Assert.Null(asker.EndOf(gone));
        all.Kill(2);
        Assert.Equal(MessageOutcome.Gone, asker.EndOf(gone)!.Value.End);
        long nobody = asker.Ask("sum", "3+3");
        all.Run();
        Assert.Equal(MessageOutcome.Nobody, asker.EndOf(nobody)!.Value.End);
        Assert.Equal(0, all[1].OpenCount);
    }

    [Fact]
    public void Publishers_wait_for_a_member_that_does_not_read_and_not_for_ever()
    {
        var all = new Messengers(3);
        Talker speaker = new(all, 1),
            near = new(all, 2),
            stuck = new(all, 3);
        Assert.True(near.Listen("news") && stuck.Listen("news"));
        all.Full.Add(3);
        long first = speaker.Publish("news", "1");
        all.Run();
        Assert.False(speaker.IsPassedOn(first));
        Assert.InRange(all[1].NextWake, all.Now.Micros, all.Now.Micros + 1_000_000);
        all.Full.Clear();
        all.Run();
        Assert.True(speaker.IsPassedOn(first));
        all.Full.Add(3);
        long second = speaker.Publish("news", "2");
        all.Run();
        all.Pass(1_000);
        Assert.True(speaker.IsPassedOn(second));
        near.Take("news");
        Assert.Equal(["1", "2"], near.Heard);
    }

    [Fact]
    public void Whoever_begins_to_listen_waits_until_the_others_know_it_and_not_for_ever()
    {
        var all = new Messengers(2);
        Talker one = new(all, 1),
            two = new(all, 1);
        Assert.True(one.Listen("news"));
        all.Deaf.Add(2);
        Assert.False(two.Listen("news"));
        Assert.InRange(all[1].NextWake, all.Now.Micros, all.Now.Micros + 1_000_000);
        all.Pass(1_000);
        Assert.True(two.HasBegun);
    }

    /// <summary>Members of an earlier release take what they do not know for a fault.</summary>
    [Fact]
    public void A_member_that_knows_no_messages_is_sent_none()
    {
        var all = new Messengers(1);
        all.Deaf.Add(2);
        all.Link(1, 2, knowsMessages: false);
        Talker speaker = new(all, 1),
            one = new(all, 1);
        Assert.True(one.Listen("news"));
        speaker.Publish("news", "1");
        all.Run();
        one.Take("news");
        Assert.Equal(["1"], one.Heard);
        Assert.Equal(0, all.Frames);
    }
}
