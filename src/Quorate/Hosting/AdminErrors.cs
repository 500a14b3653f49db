using Quorate.Client;

namespace Quorate.Hosting;

/// <summary>Creates the exceptions of administrative calls. Callers read a reworded message; the audit log keeps the original.</summary>
internal static class AdminErrors
{
    private const string OriginalKey = "Quorate.AuditText";

    public static QuorateException Create(string reason) => new(RefusalTexts.RewordPhrases(reason)) { Data = { [OriginalKey] = reason } };

    public static string AuditTextOf(QuorateException error) => error.Data[OriginalKey] as string ?? error.Message;
}
