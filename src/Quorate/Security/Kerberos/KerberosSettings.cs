using System.Runtime.InteropServices;
using System.Security.Authentication;

namespace Quorate.Hosting;

/// <summary>Checks everything that a Kerberos login needs, so that a wrong configuration stops the start (access.md §8).</summary>
internal static class KerberosSettings
{
    private const string NegotiateHandler = "Microsoft.AspNetCore.Authentication.Negotiate";

    /// <summary>Returns the keys and the name rules, or null if Kerberos is not configured.</summary>
    /// <exception cref="QuorateConfigurationException">No client could log in.</exception>
    public static (ServiceKeys Keys, KerberosNames Names)? Open(CompatibilityOptions given, IEventLog eventLog, bool isEmbedded)
    {
        if (JaasFile.KerberosOf(given) is not var (keytab, principal))
            return null;
        try
        {
            CheckProcess();
            KerberosEnvironment.SelectConfig(given.KerberosConfig, isEmbedded, eventLog);
            using var library = new KerberosLibrary();
            string realm = given.KerberosRealm.Length > 0 ? given.KerberosRealm : library.DefaultRealm();
            var keys = new ServiceKeys(keytab, principal, realm, eventLog);
            KerberosEnvironment.SelectReplayCache(isEmbedded);
            string ownRealm = keys.Principal.Split('@')[^1];
            if (realm.Length > 0 && realm != ownRealm)
                eventLog.Log(
                    LogEvent.Setting,
                    Severity.Warning,
                    $"Kerberos: the rule DEFAULT applies to {realm}, not to {ownRealm}; see kerberosRealm"
                );
            if (realm.Length == 0)
                eventLog.Log(
                    LogEvent.Setting,
                    Severity.Warning,
                    $"Kerberos: found no default realm, so it is {ownRealm}; to confirm, set kerberosRealm"
                );
            return (keys, new KerberosNames(given, realm.Length > 0 ? realm : ownRealm));
        }
        catch (Exception error) when (error is FormatException or AuthenticationException or IOException)
        {
            throw new QuorateConfigurationException("Kerberos: " + error.Message, error);
        }
    }

    private static void CheckProcess()
    {
        if (!OperatingSystem.IsLinux())
            throw new AuthenticationException("a member can use a keytab only on Linux; run it there, or use TLS certificates");
        if (!NativeLibrary.TryLoad(KerberosLibrary.Gssapi, out _))
        {
            throw new AuthenticationException(
                $"cannot load {KerberosLibrary.Gssapi}; install libgssapi-krb5-2 (Debian, Ubuntu) or krb5-libs (Red Hat, Alpine)"
            );
        }
        if (Array.Exists(AppDomain.CurrentDomain.GetAssemblies(), static assembly => assembly.GetName().Name == NegotiateHandler))
        {
            throw new AuthenticationException(
                $"the application uses {NegotiateHandler}, and .NET selects one keytab per process; run the member in its own process"
            );
        }
    }
}
