namespace Quorate.TestKit;

/// <summary>An MIT KDC on loopback for the realm HOME, and for the realm AWAY, which HOME trusts.</summary>
public sealed class KerberosRealms : IDisposable
{
    private readonly string _directory = Scratch.NewDirectory("kerberos");
    private readonly ChildProcess _kdc;

    /// <summary>Creates service.keytab for zookeeper/localhost and HTTP/localhost, and client.keytab for the clients.</summary>
    public KerberosRealms()
    {
        File.WriteAllText(PathOf("krb5.conf"), Configuration());
        Shell(
            """
            add() { kadmin.local -r $1 addprinc -randkey $3; kadmin.local -r $1 ktadd -k $2.keytab $3; }
            for realm in HOME AWAY; do
                kdb5_util -r $realm create -s -P test
                kadmin.local -r $realm addprinc -pw trust krbtgt/HOME@AWAY
            done
            for name in zookeeper HTTP; do add HOME service $name/localhost; done
            for name in app other admin hbase/node1; do add HOME client $name; done
            for name in app super etl/node2; do add AWAY client $name; done
            """
        );
        _kdc = ChildProcess.Start(["/usr/sbin/krb5kdc", "-n", "-r", "HOME", "-r", "AWAY"], Options);
        _kdc.WaitForOutput("starting");
        Shell("kinit -kt client.keytab app");
    }

    /// <summary>Gets the options for a client process. Its ticket cache belongs to app@HOME.</summary>
    public ChildOptions Options =>
        new()
        {
            WorkingDirectory = _directory,
            Environment =
            [
                ("KRB5_CONFIG", PathOf("krb5.conf")),
                ("KRB5_KDC_PROFILE", PathOf("krb5.conf")),
                ("KRB5CCNAME", "DIR:" + _directory),
            ],
        };

    public string JavaOption => "-Djava.security.krb5.conf=" + PathOf("krb5.conf");

    public string PathOf(string name) => Path.Join(_directory, name);

    public string JaasSection(string section, string principal, string keytab = "client.keytab") =>
        $$"""
            "{{section}}" {
              com.sun.security.auth.module.Krb5LoginModule required
              useKeyTab=true storeKey=true useTicketCache=false keyTab="{{PathOf(keytab)}}" principal="{{principal}}";
            };

            """;

    /// <summary>Runs a script in the realms' directory, and returns its output. The variable <c>client</c> runs tickets.py.</summary>
    public string Shell(string script)
    {
        string client = $"{Prerequisites.Python} -B {Checkout.PathOf("tests/Quorate.Interop.Tests/Authentication/tickets.py")}";
        var result = ChildProcess.Run(["/bin/bash", "-ec", $"PATH=$PATH:/usr/sbin client='{client}'\n{script}"], 120, Options);
        result.AssertSuccess();
        return result.Output.Trim();
    }

    public void Dispose()
    {
        _kdc.Dispose();
        Scratch.Remove(_directory);
    }

    private string Configuration() =>
        $"""
            [libdefaults]
            default_realm = HOME
            dns_lookup_kdc = false
            dns_lookup_realm = false
            dns_uri_lookup = false
            dns_canonicalize_hostname = false
            rdns = false
            qualify_shortname = ""
            udp_preference_limit = 1
            [domain_realm]
            localhost = HOME
            [logging]
            default = FILE:{PathOf("log")}
            [realms]
            {Realm("HOME", Ports.Free())}
            {Realm("AWAY", Ports.Free())}

            """;

    /// <summary>Configures only TCP, because <see cref="Ports"/> holds the UDP port.</summary>
    private string Realm(string name, int port) =>
        $$"""
            {{name}} = {
              kdc = 127.0.0.1:{{port}}
              kdc_listen = ""
              kdc_tcp_listen = 127.0.0.1:{{port}}
              database_name = {{PathOf(name)}}
              key_stash_file = {{PathOf(name)}}.stash
            }
            """;
}
