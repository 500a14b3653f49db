using Quorate.Client;
using Quorate.Runtime.Membership;

namespace Quorate.Hosting;

/// <summary>Creates the exceptions of administrative calls. Callers read a reworded message; the audit log keeps the original.</summary>
internal static class AdminErrors
{
    private const string OriginalKey = "Quorate.AuditText";

    public static QuorateException Create(string reason) => Create(ChangeError.Refused(reason));

    public static QuorateException Create(ChangeError error) =>
        new(RefusalTexts.RewordPhrases(error.Text)) { ChangeFailure = error.Kind, Data = { [OriginalKey] = error.Text } };

    public static string AuditTextOf(QuorateException error) => error.Data[OriginalKey] as string ?? error.Message;
}
