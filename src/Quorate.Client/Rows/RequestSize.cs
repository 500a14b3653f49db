namespace Quorate.Client;

/// <summary>Checks the size of a request's arguments before it is sent (docs/build/client.md, Limits).</summary>
internal static class RequestSize
{
    /// <summary>Throws if the arguments are too large. The subject starts the message, as in "The transaction has".</summary>
    public static void Check(int bytes, string subject)
    {
        if (bytes > Limits.LargestRequestBytes)
            throw new ArgumentException($"{subject} {bytes} bytes. The limit is {Limits.LargestRequestBytes}.");
    }
}
