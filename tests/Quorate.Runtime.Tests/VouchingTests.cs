using System.Security.Cryptography;
using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>Tests that one Byzantine member of four can neither end a session nor take it over (pbft.md §17 H3, H4).</summary>
public class VouchingTests
{
    private const byte Faulty = 4;

    private static SessionCluster Begin()
    {
        var cluster = new SessionCluster(4, quorums: QuorumKind.Byzantine);
        cluster.BeginLeaderlessTerm();
        cluster.Network.Until(() => cluster.Nodes.TrueForAll(n => n.Sessions.Serving));
        return cluster;
    }

    private static byte[] Hash(ReadOnlySpan<byte> bytes) => SHA256.HashData(bytes)[..16];

    /// <summary>
    /// 1. A client moves from member 1 to member 2, which sends the other members their keys to the session.
    /// 2. Member 4 claims the session with its own valid key, and vouches for itself twice.
    /// 3. If that counted, it would get the client's locks, and the client would be disconnected.
    /// </summary>
    [Fact]
    public void A_member_cannot_take_over_a_session_by_vouching_for_itself()
    {
        var cluster = Begin();
        var client = cluster.OpenSession(cluster[1]).MoveTo(cluster[2].Sessions);
        cluster.Network.Until(() => client.IsAttached);
        cluster.AllApplied();
        cluster[Faulty].Endpoint.Kill(); // the test acts in its place
        ulong directory = cluster[Faulty].Directory;
        var attach = new ByteWriter();
        new Command
        {
            Kind = CommandKind.Request,
            Member = Faulty,
            Position = new StreamPosition(directory, 1, 1),
        }.WriteHeader(attach);
        StreamRequest.WriteHeader(attach.Take(StreamRequest.HeaderBytes), CommandKind.Attach, client.Session, 9);
        attach.Int32(30_000);
        attach.Bytes(Hash([.. client.Password, Faulty]));
        cluster.Append(EntryKind.Command, attach.Written.ToArray());
        for (int i = 0; i < 2; i++)
        {
            var vouch = new ByteWriter();
            new Command
            {
                Kind = CommandKind.Vouch,
                Member = Faulty,
                Session = client.Session,
                Connection = 9,
                Position = new StreamPosition(directory, 1, 0),
            }.WriteHeader(vouch);
            vouch.Byte(Faulty);
            cluster.Append(EntryKind.Command, vouch.Written.ToArray());
        }
        cluster.Network.Run(500);
        Assert.Equal(2, cluster[1].Sessions.Table.Find(client.Session)!.Attached.Member);
        Assert.Equal(new Attachment(Faulty, 1, 9), cluster[1].Sessions.Table.Claims.On(client.Session)!.For); // its key was valid
        client.Write("still mine");
        cluster.Network.Until(() => client.Received.Contains("applied still mine"));
    }

    /// <summary>
    /// 1. A client's member is dead.
    /// 2. Two other members vote that the session is silent. One may be Byzantine, and the other may be partitioned from the client's new
    ///    member.
    /// 3. Only a quorum of three ends the session.
    /// </summary>
    [Fact]
    public void Two_votes_of_four_do_not_end_a_session()
    {
        var cluster = Begin();
        var client = cluster.OpenSession(cluster[Faulty], 1000);
        cluster[Faulty].Endpoint.Kill();
        cluster[3].Follows = false;
        cluster.Network.Run(4_000);
        Assert.Equal(2, cluster[1].Sessions.Table.Votes.On(client.Session).Count);
        Assert.Equal(1, cluster[1].Sessions.SessionCount);
        cluster[3].Follows = true;
        cluster.Network.Until(() => cluster[1].Sessions.SessionCount == 0, 3_000);
    }

    /// <summary>
    /// 1. A client gives up on one member and connects to another.
    /// 2. Both members claim its session, and the later claim counts.
    /// 3. The client disappears, and the first member still waits for others to vouch. Each key that it sends would count as a keep-alive.
    /// </summary>
    [Fact]
    public void A_replaced_claim_does_not_keep_a_session_alive()
    {
        var cluster = Begin();
        var client = cluster.OpenSession(cluster[1], 1000);
        var second = client.MoveTo(cluster[2].Sessions, 1000);
        var third = client.MoveTo(cluster[3].Sessions, 1000);
        cluster.Network.Until(() => second.IsAttached || third.IsAttached);
        cluster.Network.Until(() => cluster[1].Sessions.SessionCount == 0, 8_000);
        Assert.NotNull(second.DisconnectReason);
        Assert.NotNull(third.DisconnectReason);
    }
}
