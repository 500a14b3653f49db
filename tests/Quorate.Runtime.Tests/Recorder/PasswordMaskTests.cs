using System.Buffers.Binary;
using System.Text;
using Quorate.Runtime.Recorder;

namespace Quorate.Runtime.Tests.Recorder;

/// <summary>Tests that no password enters a record, however the network splits the packets (docs/internals/decisions/0011).</summary>
public class PasswordMaskTests
{
    private static byte[] Frame(params object[] parts)
    {
        var w = new ByteWriter();
        w.Int32Big(0);
        foreach (object part in parts)
        {
            if (part is int number)
                w.Int32Big(number);
            else if (part is long large)
                w.Int64Big(large);
            else
            {
                byte[] bytes = part as byte[] ?? Encoding.UTF8.GetBytes((string)part);
                w.Int32Big(bytes.Length);
                w.Bytes(bytes);
            }
        }
        w.PatchInt32Big(0, w.Length - 4);
        return w.Written.ToArray();
    }

    private static byte[] Handshake(int version = 0) => Frame(version, 0x64_0000_0001L, 10_000, 0L, new byte[16]);

    private static byte[] Auth(string proof, string scheme = "digest") => Frame(-4, 100, 0, scheme, proof);

    private static byte[] Get(string path) => Frame(1, 4, path);

    private static byte[] Masked(byte[] stream, int[] cuts)
    {
        var mask = PasswordMask.At(handshaken: false);
        byte[] copy = [.. stream];
        int from = 0;
        foreach (int cut in cuts.Append(copy.Length))
        {
            mask.Apply(copy.AsSpan(from, cut - from));
            from = cut;
        }
        return copy;
    }

    [Fact]
    public void A_password_is_masked_wherever_the_stream_is_split()
    {
        byte[] before = [.. Handshake(), .. Get("/a")],
            auth = Auth("user:PASSWORD"),
            after = [.. Get("/b"), .. Frame(7, 102, "SASL-TOKEN"), .. Get("/c")];
        byte[] stream = [.. before, .. auth, .. after];
        for (int cut = 0; cut <= stream.Length; cut++)
        {
            byte[] masked = Masked(stream, [cut, Math.Min(stream.Length, cut + 3)]);
            string text = Encoding.Latin1.GetString(masked);
            Assert.DoesNotContain("PASS", text, StringComparison.Ordinal);
            Assert.DoesNotContain("user", text, StringComparison.Ordinal);
            Assert.DoesNotContain("TOKEN", text, StringComparison.Ordinal);
            Assert.Equal(before, masked[..before.Length]);
            // The lengths of frames and fields are kept, and so is every other request.
            Assert.Equal(auth[..^13], masked[before.Length..(before.Length + auth.Length - 13)]);
            Assert.Equal(new string('*', 13), text.Substring(before.Length + auth.Length - 13, 13));
            Assert.Equal(Get("/b"), masked[(before.Length + auth.Length)..(before.Length + auth.Length + Get("/b").Length)]);
            Assert.Equal(Get("/c"), masked[^Get("/c").Length..]);
        }
    }

    [Fact]
    public void A_handshake_whose_zxid_looks_like_an_auth_is_unchanged()
    {
        byte[] stream = Handshake();
        Assert.Equal(100, BinaryPrimitives.ReadInt32BigEndian(stream.AsSpan(8)));
        Assert.Equal(stream, Masked(stream, [5, 11, 13]));
    }

    [Fact]
    public void A_four_letter_word_is_unchanged()
    {
        byte[] word = Encoding.ASCII.GetBytes("mntr");
        Assert.Equal(word, Masked(word, [2]));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(1_000_000)]
    public void An_invalid_scheme_length_does_not_expose_the_password(int length)
    {
        byte[] auth = Auth("user:PASSWORD");
        BinaryPrimitives.WriteInt32BigEndian(auth.AsSpan(16), length);
        byte[] masked = Masked([.. Handshake(), .. auth], []);
        Assert.DoesNotContain("PASS", Encoding.Latin1.GetString(masked), StringComparison.Ordinal);
    }
}
