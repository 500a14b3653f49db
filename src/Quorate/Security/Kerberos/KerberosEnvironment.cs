using System.Runtime.InteropServices;
using System.Security.Authentication;

namespace Quorate.Hosting;

/// <summary>Sets the environment variables of the Kerberos library, unless they belong to an embedding application.</summary>
internal static partial class KerberosEnvironment
{
    private const string ConfigVariable = "KRB5_CONFIG";
    private const int ReadAccess = 4;
    private const int WriteAccess = 2;
    private const int CloseOnExec = 1;

    private static bool s_hasConfig;

    /// <summary>Selects the krb5.conf files of the process, and prevents the library from reading them again.</summary>
    /// <remarks>
    /// The library parses a file again when it changes, and refuses every login if it is then invalid. It does not check included files
    /// while a context exists (see <see cref="KerberosLibrary"/>), so it is given files in memory that include the real ones.
    /// </remarks>
    public static void SelectConfig(string path, bool isEmbedded, IEventLog eventLog)
    {
        if (path.Length > 0)
            CheckReadable(path, "kerberosConfig (java.security.krb5.conf)");
        string? inherited = Environment.GetEnvironmentVariable(ConfigVariable);
        if (isEmbedded && path.Length > 0 && path != inherited)
            throw new AuthenticationException($"kerberosConfig would affect the whole application; start it with {ConfigVariable}={path}");
        if (isEmbedded || s_hasConfig)
            return;
        string[] files = path.Length > 0 ? [path] : (inherited ?? "/etc/krb5.conf").Split(':');
        var wrappers = files.Select(ExpandHome).Where(Exists).Select(file => Wrap(Path.GetFullPath(file), eventLog));
        // The library reads the native environment, which .NET's own method does not change.
        if (setenv(ConfigVariable, string.Join(':', wrappers), 1) != 0)
            throw new IOException($"cannot set {ConfigVariable}: {Marshal.GetLastPInvokeErrorMessage()}");
        s_hasConfig = true;
    }

    /// <summary>Disables the library's cache file unless it is requested, because a full disk would make every login fail.</summary>
    public static void SelectReplayCache(bool isEmbedded)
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

    private static string ExpandHome(string file) => file is ['~', '/', ..] ? Environment.GetEnvironmentVariable("HOME") + file[1..] : file;

    /// <summary>Unlike <see cref="Path.Exists"/>, returns false for a broken symbolic link, which the library skips too.</summary>
    private static bool Exists(string file) => access(file, 0) == 0;

    private static void CheckReadable(string file, string description)
    {
        if (access(file, ReadAccess) != 0)
            throw new IOException($"cannot read {description} {file}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Returns the path of a file that includes the specified file or directory, and exists until the process exits.</summary>
    private static string Wrap(string file, IEventLog eventLog)
    {
        CheckReadable(file, "the configuration");
        try
        {
            int descriptor = memfd_create("krb5.conf", CloseOnExec);
            string wrapper = descriptor >= 0 ? $"/proc/self/fd/{descriptor}" : throw new IOException(Marshal.GetLastPInvokeErrorMessage());
            File.WriteAllText(wrapper, $"{(Directory.Exists(file) ? "includedir" : "include")} {file}\n");
            return wrapper;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or EntryPointNotFoundException)
        {
            string effect = $"changes to {file} apply at once, and logins fail while it is invalid";
            eventLog.Log(LogEvent.Setting, Severity.Warning, $"Kerberos: cannot create a file in memory ({error.Message}), so {effect}");
            return file;
        }
    }

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int memfd_create(string name, int flags);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int setenv(string name, string value, int overwrite);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int access(string path, int mode);
}
