using static Quorate.Settings;

namespace Quorate;

/// <summary>Lists the settings behind <see cref="CompatibilityOptions"/>.</summary>
internal static class CompatibilitySettings
{
    public static Setting[] All =>
        [
            Text(
                "jaasFile",
                "FILE",
                "the JAAS file with the Kerberos service, or with the users of SASL DIGEST-MD5",
                (o, v) => o.Compatibility.JaasFile = v,
                o => o.Compatibility.JaasFile
            ),
            Text(
                "jaasSection",
                "NAME",
                "the section of jaasFile that configures the server",
                (o, v) => o.Compatibility.JaasSection = v,
                o => o.Compatibility.JaasSection
            ),
            Text(
                "kerberosKeytab",
                "FILE",
                "the keytab for Kerberos logins of ZooKeeper clients; empty: the one in jaasFile, if any",
                (o, v) => o.Compatibility.KerberosKeytab = v,
                o => o.Compatibility.KerberosKeytab
            ),
            Text(
                "kerberosPrincipal",
                "NAME",
                "the principal whose tickets are accepted; empty: the one in jaasFile, or the keytab's only principal",
                (o, v) => o.Compatibility.KerberosPrincipal = v,
                o => o.Compatibility.KerberosPrincipal
            ),
            Text(
                "kerberosConfig",
                "FILE",
                "the krb5.conf of quorate serve; empty: KRB5_CONFIG, or /etc/krb5.conf",
                (o, v) => o.Compatibility.KerberosConfig = v,
                o => o.Compatibility.KerberosConfig
            ),
            Text(
                "kerberosRealm",
                "REALM",
                "the default realm; empty: the one in krb5.conf, or else the principal's",
                (o, v) => o.Compatibility.KerberosRealm = v,
                o => o.Compatibility.KerberosRealm
            ),
            Text(
                "kerberosNameRules",
                "RULES",
                "the auth_to_local rules, which give a principal its short name",
                (o, v) => o.Compatibility.KerberosNameRules = v,
                o => o.Compatibility.KerberosNameRules
            ),
            Flag(
                "kerberosRemoveHost",
                "omit the host from the identity of a Kerberos client",
                (o, v) => o.Compatibility.KerberosRemoveHost = v,
                o => o.Compatibility.KerberosRemoveHost
            ),
            Flag(
                "kerberosRemoveRealm",
                "omit the realm from the identity of a Kerberos client",
                (o, v) => o.Compatibility.KerberosRemoveRealm = v,
                o => o.Compatibility.KerberosRemoveRealm
            ),
            Text(
                "saslSuperUsers",
                "USER,...",
                "the SASL users that bypass all ACLs",
                (o, v) => o.Compatibility.SaslSuperUsers = v,
                o => o.Compatibility.SaslSuperUsers
            ),
            Text(
                "saslSuperPassword",
                "PASSWORD",
                "replaces the password of the user 'super' in jaasFile, which matches every sasl ACL",
                (o, v) => o.Compatibility.SaslSuperPassword = v,
                o => o.Compatibility.SaslSuperPassword
            ) with
            {
                IsSecret = true,
            },
            Flag(
                "saslAllowFailed",
                "keep a connection open, without an identity, after its SASL login has failed",
                (o, v) => o.Compatibility.SaslAllowFailed = v,
                o => o.Compatibility.SaslAllowFailed
            ),
            Flag(
                "saslAcls",
                "accept sasl ACLs even if jaasFile has no users",
                (o, v) => o.Compatibility.SaslAcls = v,
                o => o.Compatibility.SaslAcls
            ),
            Text(
                "digestAlgorithm",
                "NAME",
                "the hash of digest ACLs: SHA1, SHA-256, SHA-384, SHA-512, SHA3-256, SHA3-384 or SHA3-512",
                (o, v) => o.Compatibility.DigestAlgorithm = v,
                o => o.Compatibility.DigestAlgorithm
            ),
            Flag(
                "x509",
                "accept x509 ACLs, and give each ZooKeeper client the subject of its certificate as an identity",
                (o, v) => o.Compatibility.X509 = v,
                o => o.Compatibility.X509
            ),
            Text(
                "x509SuperUser",
                "NAME",
                "the subject of the client certificate that bypasses all ACLs",
                (o, v) => o.Compatibility.X509SuperUser = v,
                o => o.Compatibility.X509SuperUser
            ),
            Text(
                "requiredAuthSchemes",
                "SCHEME,...",
                "refuse ZooKeeper clients that have not authenticated with one of these schemes",
                (o, v) => o.Compatibility.RequiredAuthSchemes = v,
                o => o.Compatibility.RequiredAuthSchemes
            ),
            Flag(
                "checkAcls",
                "check the ACLs of znodes; 'false' is ZooKeeper's skipACL=yes",
                (o, v) => o.Compatibility.CheckAcls = v,
                o => o.Compatibility.CheckAcls
            ),
            Flag(
                "tlsOnClientPort",
                "accept TLS as well as plain text at the 'zookeeper' address",
                (o, v) => o.Compatibility.TlsOnClientPort = v,
                o => o.Compatibility.TlsOnClientPort
            ),
            Text(
                "tlsMembersCertificate",
                "FILE",
                "a separate certificate and key for connections between members; default: tlsCertificate",
                (o, v) => o.Compatibility.TlsMembersCertificate = v,
                o => o.Compatibility.TlsMembersCertificate
            ),
            Text(
                "tlsMembersPassword",
                "PASSWORD",
                "the password of tlsMembersCertificate",
                (o, v) => o.Compatibility.TlsMembersPassword = v,
                o => o.Compatibility.TlsMembersPassword
            ) with
            {
                IsSecret = true,
            },
            Text(
                "tlsMembersAuthorityPassword",
                "PASSWORD",
                "the password of the file that tlsMembers names",
                (o, v) => o.Compatibility.TlsMembersAuthorityPassword = v,
                o => o.Compatibility.TlsMembersAuthorityPassword
            ) with
            {
                IsSecret = true,
            },
            Text(
                "tlsProtocols",
                "VERSION,...",
                "the TLS versions for clients: TLSv1.2, TLSv1.3; empty: both",
                (o, v) => o.Compatibility.TlsProtocols = v,
                o => o.Compatibility.TlsProtocols
            ),
            Text(
                "tlsCipherSuites",
                "NAME,...",
                "the cipher suites for clients, by their IANA names; empty: the system's defaults",
                (o, v) => o.Compatibility.TlsCipherSuites = v,
                o => o.Compatibility.TlsCipherSuites
            ),
            Flag(
                "tlsVerifyClientHosts",
                "require a client's certificate to name the address that the client connects from",
                (o, v) => o.Compatibility.TlsVerifyClientHosts = v,
                o => o.Compatibility.TlsVerifyClientHosts
            ),
            Flag(
                "tlsReverseDns",
                "let tlsVerifyClientHosts also accept the DNS name of the client's address",
                (o, v) => o.Compatibility.TlsReverseDns = v,
                o => o.Compatibility.TlsReverseDns
            ),
            Text(
                "tlsMembersProtocols",
                "VERSION,...",
                "the TLS versions between members: TLSv1.2, TLSv1.3; empty: both",
                (o, v) => o.Compatibility.TlsMembersProtocols = v,
                o => o.Compatibility.TlsMembersProtocols
            ),
            Text(
                "tlsMembersCipherSuites",
                "NAME,...",
                "the cipher suites between members; empty: the system's defaults",
                (o, v) => o.Compatibility.TlsMembersCipherSuites = v,
                o => o.Compatibility.TlsMembersCipherSuites
            ),
            Text(
                "tlsMembersClientAuth",
                "none|want|need",
                "whether a connecting member must present a certificate",
                (o, v) => o.Compatibility.TlsMembersClientAuth = v,
                o => o.Compatibility.TlsMembersClientAuth
            ),
            Text(
                "tlsMembersVerifyHosts",
                "none|dialed|server|both",
                "which host names are checked in members' certificates (docs/run/security.md)",
                (o, v) => o.Compatibility.TlsMembersVerifyHosts = v,
                o => o.Compatibility.TlsMembersVerifyHosts
            ),
            Flag(
                "tlsMembersReverseDns",
                "let tlsMembersVerifyHosts=server or both also accept the DNS name of a member's address",
                (o, v) => o.Compatibility.TlsMembersReverseDns = v,
                o => o.Compatibility.TlsMembersReverseDns
            ),
            Text(
                "adminServer",
                "HOST:PORT",
                "the listen address for ZooKeeper's AdminServer commands; empty: disabled",
                (o, v) => o.Compatibility.AdminServer = v,
                o => o.Compatibility.AdminServer
            ) with
            {
                IsServeOnly = true,
            },
            Text(
                "adminServerPath",
                "PATH",
                "the path below which adminServer serves its commands",
                (o, v) => o.Compatibility.AdminServerPath = v,
                o => o.Compatibility.AdminServerPath
            ) with
            {
                IsServeOnly = true,
            },
            Text(
                "prometheus",
                "HOST:PORT",
                "the listen address for metrics with ZooKeeper's names; empty: disabled",
                (o, v) => o.Compatibility.Prometheus = v,
                o => o.Compatibility.Prometheus
            ) with
            {
                IsServeOnly = true,
            },
            Flag(
                "readOnlyMode",
                "without a quorum, serve possibly outdated data to ZooKeeper clients that allow read-only mode",
                (o, v) => o.Compatibility.ReadOnlyMode = v,
                o => o.Compatibility.ReadOnlyMode
            ),
            Flag(
                "allowReconfig",
                "allow ZooKeeper clients to change the membership with reconfig",
                (o, v) => o.Compatibility.AllowReconfig = v,
                o => o.Compatibility.AllowReconfig
            ),
            Flag(
                "import",
                "form the cluster from the data of the ZooKeeper server that --zoo-cfg describes",
                (o, v) => o.Compatibility.Import = v,
                o => o.Compatibility.Import
            ) with
            {
                IsServeOnly = true,
            },
        ];
}
