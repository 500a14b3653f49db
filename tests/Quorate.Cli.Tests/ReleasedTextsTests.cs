using Quorate.Client;
using Quorate.Hosting;
using Quorate.Primitives.Maps;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Health;
using Quorate.Runtime.Joining;
using Quorate.Runtime.Membership;
using Quorate.Wire;

namespace Quorate.Cli.Tests;

/// <summary>
/// Pins the texts that released programs search for. <see cref="GroupBudgetTests"/> pins the word "memory" in the refusal of a write.
/// </summary>
public class ReleasedTextsTests
{
    [Fact]
    public void Older_members_and_this_one_understand_each_other_s_membership_errors()
    {
        AssertCompatible("another change is under way", ChangeError.OtherChange);
        AssertCompatible("this member does not lead", ChangeError.NotLeading);
        AssertCompatible("member 3 is being drained: wait", ChangeError.Draining(new ReplicaId(3), ": wait"));
        AssertCompatible("the link was lost; it may happen yet", ChangeError.Unknown("the link was lost"));
        AssertCompatible("member 3 votes already", ChangeError.Refused("member 3 votes already"));
        AssertCompatible("", null);
    }

    [Fact]
    public void A_kind_of_a_later_release_counts_as_an_unknown_outcome()
    {
        var frame = new ByteWriter();
        ChangeError.Write(frame, new((ChangeFailure)200, "a new error"));
        var reader = new ByteReader(frame.Written);
        Assert.Equal(ChangeFailure.Unknown, ChangeError.Read(ref reader)?.Kind);
    }

    [Fact]
    public void The_refusal_of_a_login_keeps_its_ending()
    {
        Assert.EndsWith("password is wrong", ClosingReasons.WrongUser);
        Assert.True(RefusalTexts.NotAllowed(ClosingReasons.WrongUser + ": ann").IsWrongLogin);
        Assert.False(RefusalTexts.NotAllowed("user ann does not have permission to read map \"password is wrong: ann\"").IsWrongLogin);
    }

    [Fact]
    public void The_causes_in_a_status_keep_their_texts()
    {
        Assert.Equal("the locks of the old cluster to time out", Readiness.OldLocks);
        Assert.Equal("the locks of the other cluster to time out", OtherClusters.Locks);
        Assert.Equal("the first answers of the listed members", OtherClusters.FirstAnswers);
        Assert.Equal("the disk of member 2 is slow", StatusTexts.SlowDisk(2));
    }

    [Theory, InlineData("protocol raft", false), InlineData("protocol raft and large requests", true)]
    public void The_kind_of_an_instance_keeps_its_text(string text, bool hasLargeRequests)
    {
        var kind = InstanceKind.Of("raft", hasLargeRequests);
        Assert.Equal((text, kind), (kind.ToString(), InstanceKind.Parse(text)));
        Assert.True(kind.Fits(InstanceKind.Of("raft", false)));
        Assert.False(kind.Fits(InstanceKind.Of("zab", false)));
        Assert.Equal(hasLargeRequests, kind.Fits(InstanceKind.Of("raft", true)));
    }

    [Fact]
    public void The_refusal_of_a_key_family_keeps_its_text()
    {
        string refusal = KeyFamilies.Mismatch(KeyFamily.String, KeyFamily.Of([KeyPart.Integer]));
        Assert.Equal(
            "its keys are of type string, and this key is of type integer. Use the same key type, or delete the map first",
            refusal
        );
        Assert.Equal(["string", "integer"], RefusalTexts.FamiliesIn(refusal)!);
    }

    private static void AssertCompatible(string text, ChangeError? result)
    {
        var (older, current) = (new ByteWriter(), new ByteWriter());
        older.Text(text);
        ChangeError.Write(current, result);
        Assert.True(current.Written.StartsWith(older.Written), text);
        var reader = new ByteReader(older.Written);
        Assert.Equal(result, ChangeError.Read(ref reader));
    }
}
