namespace Quorate.Client;

/// <summary>Checks the size of a request's arguments before it is sent (docs/client.md, Limits).</summary>
internal static class RequestSize
{
    /// <param name="bytes">The size of the arguments.</param>
    /// <param name="subject">The start of the error message, such as "The transaction has".</param>
    /// <exception cref="ArgumentException">The arguments do not fit into a request.</exception>
    public static void Check(int bytes, string subject)
    {
        if (bytes > Limits.LargestRequestBytes)
            throw new ArgumentException($"{subject} {bytes} bytes. The limit is {Limits.LargestRequestBytes}.");
    }
}
