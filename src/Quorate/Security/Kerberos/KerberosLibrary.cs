using System.Net.Security;
using System.Runtime.InteropServices;
using System.Security.Authentication;

namespace Quorate.Hosting;

/// <summary>
/// A context of MIT Kerberos with a keytab in memory. It supplies what <see cref="NegotiateAuthentication"/> lacks: the choice of keys, the
/// default realm, and the cause of a failure. An error of the library is thrown as <see cref="AuthenticationException"/>.
/// </summary>
internal sealed unsafe partial class KerberosLibrary : IDisposable
{
    public const string Gssapi = "libgssapi_krb5.so.2";
    private const string Krb5 = "libkrb5.so.3";
    private const int UseReplayCache = 1; // KRB5_AUTH_CONTEXT_DO_TIME

    private static readonly Lock s_identityLock = new();
    private static nint s_permanentContext;
    private readonly nint _context;
    private nint _keytab;

    public KerberosLibrary()
    {
        if (krb5_init_context(out _context) is not 0 and var code)
        {
            throw new AuthenticationException(
                $"the Kerberos library cannot read krb5.conf: {Describe(code)}. It is stricter than Java: remove empty values, "
                    + "comments after values, spaces in names and missing includes, or set kerberosConfig to a corrected copy"
            );
        }
        // While a context exists, the library parses krb5.conf again only if that file changes, so a broken include refuses no login.
        if (s_permanentContext == 0)
            _ = krb5_init_context(out s_permanentContext);
    }

    /// <summary>Determines whether a Unix time is within the <c>clockskew</c> of krb5.conf.</summary>
    public bool IsWithinSkew(long time) => krb5_check_clockskew(_context, unchecked((int)time)) == 0;

    /// <summary>Returns the default realm, or an empty string if there is none.</summary>
    public string DefaultRealm()
    {
        if (krb5_get_default_realm(_context, out nint realm) != 0)
            return "";
        string name = Marshal.PtrToStringUTF8(realm)!;
        krb5_free_default_realm(_context, realm);
        return name.Trim('\''); // Java removes single quotes, and the library does not
    }

    /// <summary>Creates a server that has only these keys. It keeps them until it is disposed. Call this method only once.</summary>
    public NegotiateAuthentication CreateServer(List<KeytabEntry> keys)
    {
        string name = $"MEMORY:quorate-{Guid.NewGuid():N}";
        Check(krb5_kt_resolve(_context, name, out _keytab), "create a keytab in memory");
        keys.ForEach(Add);
        // The registration applies to the whole process, but only the constructor reads it.
        lock (s_identityLock)
        {
            Check(krb5_gss_register_acceptor_identity(name), "select the keytab");
            try
            {
                return new NegotiateAuthentication(new NegotiateAuthenticationServerOptions { Package = "Kerberos" });
            }
            finally
            {
                Check(krb5_gss_register_acceptor_identity(null), "restore the default keytab");
            }
        }
    }

    /// <summary>Verifies an AP-REQ message that the server has refused, and returns the library's error code and its description.</summary>
    /// <remarks>The refused attempt may have entered the replay cache, so every other cause is checked first.</remarks>
    public (int Code, string Text) Diagnose(ReadOnlySpan<byte> request) =>
        Verify(request, flags: 0) is { Code: not 0 } failure ? failure : Verify(request, UseReplayCache);

    public void Dispose()
    {
        if (_keytab != 0)
            _ = krb5_kt_close(_context, _keytab);
        krb5_free_context(_context);
    }

    private (int Code, string Text) Verify(ReadOnlySpan<byte> request, int flags)
    {
        Check(krb5_auth_con_init(_context, out nint exchange), "examine a refused token");
        _ = krb5_auth_con_setflags(_context, exchange, flags);
        fixed (byte* bytes = request)
        {
            var data = new Data(0, request.Length, (nint)bytes);
            int code = krb5_rd_req(_context, ref exchange, &data, 0, _keytab, 0, 0);
            string text = Describe(code);
            _ = krb5_auth_con_free(_context, exchange);
            return (code, text);
        }
    }

    private void Add(KeytabEntry key)
    {
        Check(krb5_parse_name(_context, key.Principal, out nint principal), "parse the principal");
        fixed (byte* bytes = key.Key)
        {
            var entry = new Entry(0, principal, 0, key.Version, new KeyBlock(0, key.EncryptionType, key.Key.Length, (nint)bytes));
            int code = krb5_kt_add_entry(_context, _keytab, &entry);
            krb5_free_principal(_context, principal);
            Check(code, "load a key");
        }
    }

    private void Check(int code, string action)
    {
        if (code != 0)
            throw new AuthenticationException($"the Kerberos library cannot {action}: {Describe(code)}");
    }

    private string Describe(int code)
    {
        nint message = krb5_get_error_message(_context, code);
        string text = Marshal.PtrToStringUTF8(message) ?? "";
        krb5_free_error_message(_context, message);
        return text;
    }

    private readonly record struct Data(int Magic, int Length, nint Bytes);

    private readonly record struct KeyBlock(int Magic, int EncryptionType, int Length, nint Bytes);

    private readonly record struct Entry(int Magic, nint Principal, int Timestamp, uint Version, KeyBlock Key);

    [LibraryImport(Gssapi, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int krb5_gss_register_acceptor_identity(string? keytab);

    [LibraryImport(Krb5)]
    private static partial int krb5_init_context(out nint context);

    [LibraryImport(Krb5)]
    private static partial void krb5_free_context(nint context);

    [LibraryImport(Krb5)]
    private static partial int krb5_check_clockskew(nint context, int time);

    [LibraryImport(Krb5)]
    private static partial int krb5_get_default_realm(nint context, out nint realm);

    [LibraryImport(Krb5)]
    private static partial void krb5_free_default_realm(nint context, nint realm);

    [LibraryImport(Krb5, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int krb5_parse_name(nint context, string name, out nint principal);

    [LibraryImport(Krb5)]
    private static partial void krb5_free_principal(nint context, nint principal);

    [LibraryImport(Krb5, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int krb5_kt_resolve(nint context, string name, out nint keytab);

    [LibraryImport(Krb5)]
    private static partial int krb5_kt_add_entry(nint context, nint keytab, Entry* entry);

    [LibraryImport(Krb5)]
    private static partial int krb5_kt_close(nint context, nint keytab);

    [LibraryImport(Krb5)]
    private static partial int krb5_rd_req(
        nint context,
        ref nint exchange,
        Data* request,
        nint server,
        nint keytab,
        nint flags,
        nint ticket
    );

    [LibraryImport(Krb5)]
    private static partial int krb5_auth_con_init(nint context, out nint exchange);

    [LibraryImport(Krb5)]
    private static partial int krb5_auth_con_setflags(nint context, nint exchange, int flags);

    [LibraryImport(Krb5)]
    private static partial int krb5_auth_con_free(nint context, nint exchange);

    [LibraryImport(Krb5)]
    private static partial nint krb5_get_error_message(nint context, int code);

    [LibraryImport(Krb5)]
    private static partial void krb5_free_error_message(nint context, nint message);
}
