using Quorate.Wire;

namespace Quorate.Hosting;

/// <summary>Creates the response for a client that connects to a protected client port without TLS (secret.md §4).</summary>
internal static class KeyRefusal
{
    private const string Reason =
        "the cluster has a secret, so clients need its key: add ;clientKey=KEY to the connection string "
        + "(`quorate client-key` prints it), or set QUORATE_SECRET for a command";

    /// <summary>Returns no bytes if the protocol with this prefix has no place for a reason.</summary>
    public static byte[] For(ReadOnlySpan<byte> prefix, ClusterLabel? label)
    {
        var response = new ByteWriter();
        if (prefix.SequenceEqual(TypedFrames.Magic))
        {
            int start = TypedFrames.Begin(response, (byte)MemberFrame.Welcome);
            response.Byte((byte)HandshakeResult.NotAllowed);
            response.Text(Reason);
            ClusterIds.Write(response, 0);
            label?.WriteInRefusal(response);
            TypedFrames.End(response, start);
        }
        else if (prefix.SequenceEqual(BackupWire.Magic))
        {
            int start = TypedFrames.Begin(response, (byte)AnswerCode.NotAllowed);
            response.Text(Reason);
            TypedFrames.End(response, start);
        }
        return response.Written.ToArray();
    }
}
