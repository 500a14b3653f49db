namespace Quorate.Transport;

/// <summary>Normalizes the reasons why a link is down across operating systems. Reasons are compared, and each new one is logged.</summary>
internal static class LinkReasons
{
    public const string NoHost = "no such host";
    public const string NoAnswer = "no answer";
    public const string NoRoute = "no route to host";
    public const string Refused = "connection refused";

    public static string Normalize(string reason)
    {
        bool Has(string words) => reason.Contains(words, StringComparison.OrdinalIgnoreCase);
        return Has(NoHost) || Has("not known") ? NoHost
            : Has("connection refused") || Has("actively refused") ? Refused
            : Has("reset") ? "connection reset"
            : Has("timed out") ? NoAnswer
            : Has("other end closed") ? "it closed the connection"
            : Has("unreachable") || Has("no route") ? NoRoute
            : reason;
    }
}
