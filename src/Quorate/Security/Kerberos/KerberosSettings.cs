using System.Runtime.InteropServices;
using System.Security.Authentication;

namespace Quorate.Hosting;

/// <summary>Checks everything that a Kerberos login needs, so that a wrong configuration stops the start (access.md §8).</summary>
internal static partial class KerberosSettings
{
    private const int ReadAccess = 4;
    private const int WriteAccess = 2;
    private const string ConfigVariable = "KRB5_CONFIG";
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
            SelectConfig(given.KerberosConfig, isEmbedded);
            using var library = new KerberosLibrary();
            string realm = given.KerberosRealm.Length > 0 ? given.KerberosRealm : library.DefaultRealm();
            var keys = new ServiceKeys(keytab, principal, realm, eventLog);
            SelectReplayCache(isEmbedded);
            string ownRealm = keys.Principal.Split('@')[^1];
            if (realm.Length > 0 && realm != ownRealm)
                eventLog.Log(LogEvent.Setting, 2, $"Kerberos: the rule DEFAULT applies to {realm}, not to {ownRealm}; see kerberosRealm");
            if (realm.Length == 0)
                eventLog.Log(LogEvent.Setting, 2, $"Kerberos: found no default realm, so it is {ownRealm}; to confirm, set kerberosRealm");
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

    /// <summary>Sets the variable in the native environment, which .NET's own method does not change.</summary>
    private static void SelectConfig(string path, bool isEmbedded)
    {
        if (path.Length == 0)
            return;
        if (access(path, ReadAccess) != 0)
            throw new IOException($"cannot read kerberosConfig (java.security.krb5.conf) {path}: {Marshal.GetLastPInvokeErrorMessage()}");
        if (path == Environment.GetEnvironmentVariable(ConfigVariable))
            return;
        if (isEmbedded || setenv(ConfigVariable, Path.GetFullPath(path), 1) != 0)
            throw new AuthenticationException($"kerberosConfig would affect the whole application; start it with {ConfigVariable}={path}");
    }

    /// <summary>Disables the library's cache file unless it is requested, because a full disk would make every login fail.</summary>
    private static void SelectReplayCache(bool isEmbedded)
    {
        if ((Environment.GetEnvironmentVariable("KRB5RCACHENAME") ?? Environment.GetEnvironmentVariable("KRB5RCACHETYPE")) is not null)
            return;
        string? folder = Environment.GetEnvironmentVariable("KRB5RCACHEDIR");
        if (folder is null && !isEmbedded && setenv("KRB5RCACHETYPE", "none", 0) == 0)
            return;
        folder ??= Environment.GetEnvironmentVariable("TMPDIR") ?? "/var/tmp";
        if (access(folder, WriteAccess) != 0)
        {
            string cause = Marshal.GetLastPInvokeErrorMessage();
            throw new IOException($"cannot write the replay cache in {folder}: {cause}; set KRB5RCACHEDIR to a writable directory");
        }
    }

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int setenv(string name, string value, int overwrite);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int access(string path, int mode);
}
