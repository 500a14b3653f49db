using Quorate.Runtime.Messages;
using Quorate.Wire;

namespace Quorate.Runtime.Tests.Messages;

/// <summary>Tests messages between clients (docs/build/messages.md), with queues as the links between members.</summary>
public class MessengerTests
{
    [Fact]
    public void Subscribers_receive_published_messages_in_order_and_members_without_subscribers_receive_none()
    {
        var all = new MessengerCluster(3);
        FakeMessageClient sender = new(all, 1),
            one = new(all, 1),
            two = new(all, 2);
        sender.Publish("news", "no subscriber yet");
        all.Run();
        Assert.Empty(all.MessagesSent);
        Assert.True(one.Listen("news") && two.Listen("news"));
        long last = 0;
        for (int i = 0; i < 5; i++)
            last = sender.Publish("news", $"{i}");
        Assert.False(sender.IsPassedOn(last)); // it is sent after the messages of protocols
        all.Run();
        Assert.True(sender.IsPassedOn(last));
        one.Take("news");
        two.Take("news");
        Assert.Equal(["0", "1", "2", "3", "4"], one.Received);
        Assert.Equal(one.Received, two.Received);
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Published_and_sent_messages_of_one_client_stay_in_order(int member)
    {
        var all = new MessengerCluster(3);
        FakeMessageClient sender = new(all, 1),
            listener = new(all, member);
        Assert.True(listener.Listen("news"));
        long[] calls = [.. Enumerable.Range(0, 6).Select(i => i % 3 == 0 ? sender.Publish("news", $"{i}") : sender.Send("news", $"{i}"))];
        all.Run();
        listener.Take("news");
        Assert.Equal(["0", "1", "2", "3", "4", "5"], listener.Received);
        Assert.Equal(MessageOutcome.Taken, sender.EndOf(calls[^1])!.Value.End);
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
    public void Sent_messages_rotate_among_subscribers_or_go_to_the_named_client()
    {
        var all = new MessengerCluster(3);
        var sender = new FakeMessageClient(all, 1);
        FakeMessageClient[] listeners = [new(all, 1, 1001), new(all, 2, 1002), new(all, 2, 1003), new(all, 3, 1004)];
        foreach (var listener in listeners)
            Assert.True(listener.Listen("jobs"));
        long[] sent = [.. Enumerable.Range(0, 8).Select(i => sender.Send("jobs", $"{i}"))];
        long known = sender.Send("jobs", "for 1003", 1003),
            there = sender.Send("jobs", "for 3", 3);
        long stranger = sender.Send("jobs", "for 9999", 9999),
            unrouted = sender.Send("other", "x");
        all.Run();
        foreach (var listener in listeners)
            listener.Take("jobs");
        Assert.All(sent.Append(known).Append(there), s => Assert.Equal(MessageOutcome.Taken, sender.EndOf(s)!.Value.End));
        Assert.Equal(MessageOutcome.Nobody, sender.EndOf(stranger)!.Value.End);
        Assert.Equal(MessageOutcome.Nobody, sender.EndOf(unrouted)!.Value.End);
        Assert.Equal([2, 2, 3, 3], listeners.Select(l => l.Received.Count));
        Assert.Equal(["for 1003", "for 3"], listeners[2..].Select(l => l.Received[^1]));
    }

    [Fact]
    public void A_message_reaches_a_listener_whose_topic_has_not_arrived_since_the_link_came_up()
    {
        var all = new MessengerCluster(3);
        FakeMessageClient sender = new(all, 1),
            listener = new(all, 3);
        Assert.True(listener.Listen("jobs"));
        foreach (int peer in new[] { 2, 3 })
        {
            all[1].OnLinkDown(new ReplicaId((byte)peer));
            all.Link(1, peer); // the peer has not noticed, so it sends no topics
        }

        long[] sent = [sender.Send("jobs", "1"), sender.Send("none", "2")];
        all.Run();

        Assert.Equal([MessageOutcome.Taken, MessageOutcome.Nobody], sent.Select(query => sender.EndOf(query)!.Value.End));
    }

    [Fact]
    public void Only_a_slow_subscriber_loses_the_oldest_messages_and_is_told_how_many()
    {
        var all = new MessengerCluster(2);
        FakeMessageClient sender = new(all, 1),
            slow = new(all, 2),
            quick = new(all, 2);
        Assert.True(slow.Listen("news") && quick.Listen("news"));
        for (int i = 0; i < Listener.MaxMessages + 10; i++)
        {
            sender.Publish("news", $"{i}");
            if (i % 1000 != 0)
                continue;
            all.Run();
            quick.Take("news");
        }
        all.Run();
        quick.Take("news");
        slow.Take("news");
        Assert.Equal("+10 10", slow.Received[0]);
        Assert.Equal(Listener.MaxMessages, slow.Received.Count);
        Assert.Equal(Listener.MaxMessages + 10, quick.Received.Count);
        Assert.DoesNotContain(quick.Received, static h => h[0] == '+');
        Assert.Equal(10, all[2].Lost);
    }

    [Fact]
    public void When_a_responder_leaves_its_unseen_requests_move_to_another_and_its_seen_ones_fail()
    {
        var all = new MessengerCluster(3);
        FakeMessageClient asker = new(all, 1),
            one = new(all, 2),
            two = new(all, 3);
        Assert.True(one.Listen("sum", TopicRole.Answerer));
        long seen = asker.Ask("sum", "1+1"),
            unseen = asker.Ask("sum", "2+2");
        all.Run();
        one.Take("sum", TopicRole.Answerer, most: 1);
        Assert.Equal(["1+1"], one.Received);
        Assert.True(two.Listen("sum", TopicRole.Answerer));
        one.Leave();
        all.Run();
        Assert.Equal(MessageOutcome.Gone, asker.EndOf(seen)!.Value.End);
        two.Take("sum", TopicRole.Answerer, most: 1);
        Assert.Equal(["2+2"], two.Received);
        new FakeMessageClient(all, 3).Reply(two.Tickets[0], "5"); // a reply from a client that was not asked is ignored
        all.Run();
        Assert.Null(asker.EndOf(unseen));
        two.Reply(two.Tickets[0], "4");
        all.Run();
        Assert.Equal((MessageOutcome.Taken, "4"), asker.EndOf(unseen));
    }

    [Fact]
    public void A_request_fails_when_it_times_out_or_its_member_dies()
    {
        var all = new MessengerCluster(2);
        FakeMessageClient asker = new(all, 1),
            far = new(all, 2);
        Assert.True(far.Listen("sum", TopicRole.Answerer));
        long late = asker.Ask("sum", "1+1", millis: 100),
            gone = asker.Ask("sum", "2+2");
        all.Run();
        all.Advance(99);
        Assert.Null(asker.EndOf(late));
        all.Advance(1);
        Assert.Equal(MessageOutcome.Late, asker.EndOf(late)!.Value.End);
        Assert.Null(asker.EndOf(gone));
        all.Kill(2);
        Assert.Equal(MessageOutcome.Gone, asker.EndOf(gone)!.Value.End);
        long unrouted = asker.Ask("sum", "3+3");
        all.Run();
        Assert.Equal(MessageOutcome.Nobody, asker.EndOf(unrouted)!.Value.End);
        Assert.Equal(0, all[1].OpenCount);
    }

    [Fact]
    public void Publishers_wait_a_limited_time_for_a_member_that_does_not_read()
    {
        var all = new MessengerCluster(3);
        FakeMessageClient sender = new(all, 1),
            near = new(all, 2),
            stuck = new(all, 3);
        Assert.True(near.Listen("news") && stuck.Listen("news"));
        all.Congested.Add(3);
        long first = sender.Publish("news", "1");
        all.Run();
        Assert.False(sender.IsPassedOn(first));
        Assert.InRange(all[1].NextWake, all.Now.Micros, all.Now.Micros + 1_000_000);
        all.Congested.Clear();
        all.Run();
        Assert.True(sender.IsPassedOn(first));
        all.Congested.Add(3);
        long second = sender.Publish("news", "2");
        all.Run();
        all.Advance(1_000);
        Assert.True(sender.IsPassedOn(second));
        near.Take("news");
        Assert.Equal(["1", "2"], near.Received);
    }

    [Fact]
    public void A_new_subscriber_waits_a_limited_time_until_other_members_know_it()
    {
        var all = new MessengerCluster(2);
        FakeMessageClient one = new(all, 1),
            two = new(all, 1);
        Assert.True(one.Listen("news"));
        all.Unreachable.Add(2);
        Assert.False(two.Listen("news"));
        Assert.InRange(all[1].NextWake, all.Now.Micros, all.Now.Micros + 1_000_000);
        all.Advance(1_000);
        Assert.True(two.HasBegun);
    }

    /// <summary>Members of an earlier release treat an unknown frame as an error.</summary>
    [Fact]
    public void A_member_that_does_not_support_messages_is_sent_none()
    {
        var all = new MessengerCluster(1);
        all.Unreachable.Add(2);
        all.Link(1, 2, knowsMessages: false);
        FakeMessageClient sender = new(all, 1),
            one = new(all, 1);
        Assert.True(one.Listen("news"));
        sender.Publish("news", "1");
        all.Run();
        one.Take("news");
        Assert.Equal(["1"], one.Received);
        Assert.Equal(0, all.Frames);
    }
}
