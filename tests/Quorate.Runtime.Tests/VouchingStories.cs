using System.Security.Cryptography;
using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Harness;

namespace Quorate.Runtime.Tests;

/// <summary>Sessions where one of four may lie (pbft.md §17 H3, H4): it ends none and takes none over by its own word.</summary>
public class VouchingStories
{
    private const byte Liar = 4;

    private static SessionStage Begin()
    {
        var stage = new SessionStage(4, quorums: QuorumKind.Byzantine);
        stage.Order();
        stage.Network.Until(() => stage.Nodes.TrueForAll(n => n.Sessions.Serving));
        return stage;
    }

    private static byte[] Hash(ReadOnlySpan<byte> bytes) => SHA256.HashData(bytes)[..16];

    /// <summary>
    /// 1 A client moves from member 1 to member 2, which sends the others their keys to its session. 2 Member 4 claims the session with its own key, a good one, and vouches for itself, twice.
    /// 3 It would have the client's locks, and the client would be hung up.
    /// </summary>
    [Fact]
    public void A_member_takes_no_session_over_by_its_own_word()
    {
        var stage = Begin();
        var client = stage.Welcome(stage[1]).MoveTo(stage[2].Sessions);
        stage.Network.Until(() => client.Welcomed);
        stage.AllApplied();
        stage[Liar].Endpoint.Kill(); // the test speaks in its place
        ulong directory = stage[Liar].Directory;
        var attach = new ByteWriter();
        new Command
        {
            Kind = CommandKind.Request,
            Member = Liar,
            Position = new StreamPosition(directory, 1, 1),
        }.WriteHeader(attach);
        StreamRequest.WriteHeader(attach.Take(StreamRequest.HeaderBytes), CommandKind.Attach, client.Session, 9);
        attach.Int32(30_000);
        attach.Bytes(Hash([.. client.Password, Liar]));
        stage.Append(EntryKind.Command, attach.Written.ToArray());
        for (int i = 0; i < 2; i++)
        {
            var vouch = new ByteWriter();
            new Command
            {
                Kind = CommandKind.Vouch,
                Member = Liar,
                Session = client.Session,
                Connection = 9,
                Position = new StreamPosition(directory, 1, 0),
            }.WriteHeader(vouch);
            vouch.Byte(Liar);
            stage.Append(EntryKind.Command, vouch.Written.ToArray());
        }
        stage.Network.Run(500);
        Assert.Equal(2, stage[1].Sessions.Table.Find(client.Session)!.Attached.Member);
        Assert.Equal(new Attachment(Liar, 1, 9), stage[1].Sessions.Table.ClaimOn(client.Session)!.For); // its key was good
        client.Write("still mine");
        stage.Network.Until(() => client.Heard.Contains("applied still mine"));
    }

    /// <summary>1 A client's member is gone. 2 Two of the others call the client silent: one of them may lie, and the other be cut off with the client's new member. 3 Only a quorum of three ends the session.</summary>
    [Fact]
    public void A_session_is_not_ended_by_as_many_as_could_hold_one_that_lies_and_one_that_errs()
    {
        var stage = Begin();
        var client = stage.Welcome(stage[Liar], 1000);
        stage[Liar].Endpoint.Kill();
        stage[3].Follows = false;
        stage.Network.Run(4_000);
        Assert.Equal(2, stage[1].Sessions.Table.VotesOn(client.Session).Count);
        Assert.Equal(1, stage[1].Sessions.SessionCount);
        stage[3].Follows = true;
        stage.Network.Until(() => stage[1].Sessions.SessionCount == 0, 3_000);
    }

    /// <summary>
    /// 1 A client gives up on the member that it came to, and comes to another one. 2 Both claim its session, and the later claim counts.
    /// 3 The client is gone without a word, and the earlier member still waits for others to vouch:
    /// each key that it sends them says that the client is there.
    /// </summary>
    [Fact]
    public void A_claim_that_a_later_one_replaced_keeps_no_session_alive()
    {
        var stage = Begin();
        var client = stage.Welcome(stage[1], 1000);
        var second = client.MoveTo(stage[2].Sessions, 1000);
        var third = client.MoveTo(stage[3].Sessions, 1000);
        stage.Network.Until(() => second.Welcomed || third.Welcomed);
        stage.Network.Until(() => stage[1].Sessions.SessionCount == 0, 8_000);
        Assert.NotNull(second.HungUp);
        Assert.NotNull(third.HungUp);
    }
}
