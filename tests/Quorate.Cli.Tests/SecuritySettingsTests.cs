using System.Net.Http;
using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using Quorate.Cli.Serve;
using Quorate.Commands;

namespace Quorate.Cli.Tests;

/// <summary>A security setting that is empty, misplaced or cannot be honored never leaves a member open silently.</summary>
[Trait("Tier", "Slow")]
public sealed partial class SecuritySettingsTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("users")]
    [InlineData("auditLog")]
    [InlineData("tlsAuthority")]
    [InlineData("tlsCertificate")]
    [InlineData("tlsPassword")]
    [InlineData("4lw.commands.whitelist")]
    public void An_empty_variable_does_not_replace_a_security_setting(string name)
    {
        var setting = Settings.Find(name)!;
        var options = ServeSettings.Read(Config($$"""{ "{{name}}": "hunter" }"""), [new(setting.EnvironmentName, "")], [], []);
        Assert.Equal("hunter", setting.Get(options));
        var notice = Assert.Single(options.Notices);
        Assert.Equal((Severity.Warning, !setting.IsSecret), (notice.Level, notice.Text.Contains("hunter", StringComparison.Ordinal)));
    }

    [Fact]
    public void Empty_and_misplaced_values_are_warnings()
    {
        Assert.Equal(
            "users is empty (--set): every client that connects has all permissions",
            Warning(ServeSettings.Read(Config("""{ "users": "u" }"""), [], ["users="], []))
        );
        Assert.StartsWith(
            "QUORATE_USERS is empty (the environment): every client",
            Warning(ServeSettings.Read(null, [new("QUORATE_USERS", "")], [], [])),
            StringComparison.Ordinal
        );
        Assert.EndsWith("value r is cleared", Warning(ServeSettings.Read(null, [], ["record=r", "record="], [])), StringComparison.Ordinal);
        Assert.Contains(
            "no settings file is read",
            Warning(ServeSettings.Read(null, [new("QUORATE_CONFIG", "")], [], [])),
            StringComparison.Ordinal
        );
        Assert.Matches(
            "^users .* is ignored, because it is outside the section 'Quorate'",
            Warning(ServeSettings.Read(Config("""{ "users": "u", "Other": 1, "Quorate": { "id": 1 } }"""), [], [], []))
        );
        Assert.Contains("a revoked certificate is accepted", Warning(Read("ssl.crl=true")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("tlsCertificate: nothing is encrypted", "tlsCertificate=c")]
    [InlineData("tlsAuthority: client certificates are not checked", "tlsCertificate=c", "tlsAuthority=a", "http=https://127.0.0.1:1")]
    [InlineData("tlsClients: client certificates are not checked", "tlsClients=need")]
    [InlineData("tlsClients: client certificates from every CA", "tlsCertificate=c", "secureClientPort=1", "tlsClients=need")]
    [InlineData("secureClientPort: no TLS port is opened, because no certificate", "secureClientPort=1")]
    [InlineData("secureClientPort: no TLS port is opened, because this kind", "secureClientPort=1", "protocol=caspaxos")]
    public void A_TLS_setting_without_effect_is_a_warning(string warning, params string[] sets) =>
        Assert.StartsWith(warning, Assert.Single(SecuritySettings.TlsWarnings(Read(sets))), StringComparison.Ordinal);

    [Fact]
    public void A_complete_TLS_configuration_has_no_warning_and_tlsMembers_takes_every_spelling_of_a_flag()
    {
        Assert.Empty(SecuritySettings.TlsWarnings(Read("tlsCertificate=c", "tlsAuthority=a", "secureClientPort=1")));
        var members = Read("tlsCertificate=c", "tlsAuthority=a", "tlsMembers=yes");
        Assert.Empty(SecuritySettings.TlsWarnings(members));
        Assert.Equal("a", members.PeerTlsFiles!.Authority);
        Assert.Null(Read("tlsMembers=no").PeerTlsFiles);
    }

    [Theory]
    [InlineData("users: not supported with the protocol caspaxos", "protocol=caspaxos", "users=u")]
    [InlineData("auditLog: not supported with totem=safe", "protocol=totem", "totem=safe", "storage=memory", "auditLog=a")]
    [InlineData("DigestAuthenticationProvider.superDigest: the value is not allowed", "superDigest=hunter")]
    [InlineData("--set tlsPassword...: must be KEY=VALUE", "tlsPassword:hunter")]
    public void What_cannot_be_honored_is_refused_without_showing_a_secret(string error, params string[] sets)
    {
        string message = Assert.Throws<CommandException>(() => Read(sets)).Message;
        Assert.StartsWith(error, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_password_that_is_given_twice_is_not_shown() =>
        Assert.DoesNotContain(
            "hunter",
            Assert
                .Throws<CommandException>(() =>
                    ServeSettings.Read(Config("""{ "tlsPassword": "hunter1", "TlsPassword": "hunter2" }"""), [], [], [])
                )
                .Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("users", "users=/nowhere/u")]
    [InlineData("TLS: there is no file", "tlsCertificate=/nowhere/c")]
    [InlineData("auditLog", "auditLog=/nowhere/a")]
    [InlineData("keys", "protocol=pbft", "keys=/nowhere/k")]
    [InlineData("http: https:// needs a certificate", "http=https://127.0.0.1:1")]
    public void Checking_the_settings_reads_the_files_that_they_name(string error, params string[] sets) =>
        Assert.StartsWith(error, Assert.Throws<CommandException>(() => SettingFiles.Check(Read(sets))).Message, StringComparison.Ordinal);

    [Fact]
    public void The_settings_command_fails_for_a_missing_file() =>
        Assert.Equal(2, InProcessCommand.Run("settings", "--config", Config("""{ "users": "/nowhere/u" }""")).Code);

    [Fact]
    public void The_text_log_escapes_control_characters() =>
        Assert.Equal(@"a\u001b]0;T\u0007 \u009b\u202eä", ServeLog.Printable("a\u001b]0;T\u0007\n\u009b\u202eä"));

    [Fact]
    public void A_keys_file_may_be_separated_by_tabs()
    {
        var lines = Enumerable
            .Range(1, 4)
            .Select(id =>
            {
                var key = Runtime.Signatures.Cryptography.MemberKey.Create(Path.Join(_directory.Path, $"m{id}"));
                return $"{id}\t127.0.0.1:710{id}\t000000000000000{id}\t{key.Public}";
            });
        Assert.True(KeysFile.Parse(string.Join('\n', lines), "pbft", out string reason) is not null, reason);
    }

    [Theory]
    [InlineData("PUT", "/registers/k", "--protocol", "caspaxos")]
    [InlineData("POST", "/ring", "--protocol", "totem", "--totem", "agreed")]
    public async Task Every_kind_of_member_asks_for_the_operators_key(string method, string path, params string[] kind)
    {
        using var member = Serve(["--storage", "memory", "--set", "httpChanges=operator", .. kind]);
        using var http = new HttpClient { BaseAddress = new Uri("http://" + HttpOf().Match(member.Output).Groups[1].Value) };
        async Task<int> ChangeAsync()
        {
            using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = new StringContent("1") };
            using var answer = await http.SendAsync(request);
            return (int)answer.StatusCode;
        }
        Assert.Equal(403, await ChangeAsync());
        if (path == "/ring")
        {
            using var ring = TestedCommand.Start("ring", "--http", http.BaseAddress.Authority);
            ring.WriteLine("hello");
            ring.WaitForOutput("1: hello");
        }
        http.DefaultRequestHeaders.Add("Quorate-Key", (await File.ReadAllTextAsync(Path.Join(Data, "operator.key"))).Trim());
        Assert.Equal(200, await ChangeAsync());
    }

    [Fact]
    [SupportedOSPlatform("linux")]
    public void A_member_closes_existing_data_and_its_audit_log_to_other_users()
    {
        string root = Directory.CreateDirectory(Path.Join(Data, "disk")).FullName;
        File.SetUnixFileMode(root, (UnixFileMode)Convert.ToInt32("755", 8));
        string audit = Path.Join(_directory.Path, "audit.json");
        using var member = Serve("--set", ClusterOptions.SmallSegments, "--audit-log", audit);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(audit));
        Assert.Equal("750", Convert.ToString((int)File.GetUnixFileMode(root), 8));
    }

    private string Data => Path.Join(_directory.Path, "data");

    private ChildProcess Serve(params string[] flags)
    {
        var member = TestedCommand.Start(["serve", "--data", Data, "--zookeeper", "127.0.0.1:0", "--http", "127.0.0.1:0", .. flags]);
        member.WaitUntil(() => HttpOf().IsMatch(member.Output));
        return member;
    }

    private static QuorateOptions Read(params string[] sets) => ServeSettings.Read(null, [], sets, []);

    private static string Warning(QuorateOptions options) => Assert.Single(options.Notices, static n => n.Level == Severity.Warning).Text;

    private string Config(string json)
    {
        string file = Path.Join(_directory.Path, "c.json");
        File.WriteAllText(file, json);
        return file;
    }

    [GeneratedRegex(@"ready: .* http=(\S+)")]
    private static partial Regex HttpOf();
}
