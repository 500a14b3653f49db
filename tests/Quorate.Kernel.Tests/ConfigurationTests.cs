namespace Quorate.Kernel.Tests;

public class ConfigurationTests
{
    private static ConfiguredMember Member(int id, bool voter = true) => new(new ReplicaId((byte)id), (ulong)id * 10, voter, $"h:{id}");

    [Fact]
    public void A_configuration_decodes_with_its_members_sorted()
    {
        var c = new ClusterConfiguration([Member(3), Member(1), Member(2, false)], [Member(5)]);
        var d = ClusterConfiguration.Decode(c.Encode())!;
        Assert.Equal(c.Members, d.Members);
        Assert.Equal(c.Outgoing, d.Outgoing);
        Assert.Equal([1, 2, 3], d.Members.Select(m => (int)m.Id.Value));
        Assert.Equal(2, d.VoterCount);
    }

    [Fact]
    public void Only_the_recorded_directory_votes()
    {
        var c = new ClusterConfiguration([Member(1), Member(2, false)]);
        Assert.True(c.IsVoter(new ReplicaId(1), 10));
        Assert.False(c.IsVoter(new ReplicaId(1), 11));
        Assert.False(c.IsVoter(new ReplicaId(2), 20));
    }

    [Fact]
    public void Keys_are_encoded_and_do_not_change_the_encoding_of_a_configuration_without_keys()
    {
        var key = PublicKey.Of([.. Enumerable.Range(1, PublicKey.Bytes).Select(i => (byte)i)]);
        var keyed = new ClusterConfiguration([
            new ConfiguredMember(new ReplicaId(1), 11, true, "a:1", Key: key),
            new ConfiguredMember(new ReplicaId(2), 12, false, "b:1", Weight: 3),
        ]);
        var back = ClusterConfiguration.Decode(keyed.Encode())!;
        Assert.Equal(keyed.Members, back.Members);
        Assert.Equal((key, default), (back.Members[0].Key, back.Members[1].Key));
        Assert.Equal(
            "01" + "01000000" + "01" + "0000000000000000" + "01" + "00000000" + "00000000",
            Convert.ToHexStringLower(new ClusterConfiguration([new ConfiguredMember(new ReplicaId(1), 0, true, "")]).Encode())
        );
        byte[] bytes = keyed.Encode();
        for (int i = 0; i < bytes.Length; i++)
            Assert.Null(ClusterConfiguration.Decode(bytes.AsSpan(0, i)));
    }

    [Fact]
    public void A_key_parses_only_from_its_canonical_text()
    {
        var key = PublicKey.Of([.. Enumerable.Range(1, PublicKey.Bytes).Select(i => (byte)i)]);
        Assert.Equal(key, PublicKey.Parse(key.ToString()));
        foreach (
            string other in new[]
            {
                "",
                "none",
                key + "AA",
                key.ToString()[4..],
                " " + key,
                Convert.ToBase64String(new byte[PublicKey.Bytes]),
            }
        )
            Assert.Null(PublicKey.Parse(other));
    }

    [Fact]
    public void A_truncated_configuration_does_not_decode()
    {
        var bytes = new ClusterConfiguration([Member(1), Member(2)]).Encode();
        for (int i = 0; i < bytes.Length; i++)
            Assert.Null(ClusterConfiguration.Decode(bytes.AsSpan(0, i)));
    }
}
