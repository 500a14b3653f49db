using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Hosting;
using Quorate.Primitives.Tree;
using Quorate.Runtime.Frontends;
using Quorate.Shell;
using Quorate.Transport.Sockets;
using Quorate.Typed;
using Quorate.Wire.Tls;
using Quorate.ZooKeeper;

namespace Quorate.Http.Znodes;

/// <summary>An HTTP caller that may use the znode routes. Its ZooKeeper credentials have not been checked.</summary>
/// <param name="Source">The user or the IP address, whose guesses are counted.</param>
internal sealed record ZnodeSender(string Name, string From, string Source, bool MayWrite, string[] Credentials);

/// <summary>An identified caller of a znode route.</summary>
/// <param name="Name">The name in the audit log.</param>
/// <param name="Identities">The encoded ZooKeeper identities, against which ACLs are checked.</param>
internal sealed record ZnodeCaller(string Name, string From, byte[] Identities, bool MayWrite);

/// <summary>Admits an HTTP caller to the tree, with no more than it would have at the ZooKeeper port (access.md §6).</summary>
internal sealed class ZnodeAccess(QuorateMember member)
{
    public const string Header = "Quorate-ZooKeeper-Auth";
    public const int MaxCredentials = 4;
    public const int MaxCredentialBytes = 1024;

    private readonly GuessLimit _guesses = new();

    /// <summary>Checks a request at the instance that has received it.</summary>
    public ZnodeSender Admit(HttpContext context, bool writes)
    {
        context.Response.Headers.CacheControl = "no-store"; // a shared cache does not know that the header is a credential
        var http = HttpCaller.Of(context);
        var connection = context.Connection;
        bool mayWrite = http.User.Rights.Allows(Right.Write, []);
        if (!http.User.Rights.Allows(Right.Read, []))
            throw Refusal($"the user {http.Name} may not read znodes, which needs --read '*'");
        if (writes && !mayWrite)
            throw Refusal($"the user {http.Name} may not change znodes, which needs --write '*'");
        if (PortRefusal(member.Options, HttpAccess.IsLocal(context)) is { } closed)
            throw Refusal(closed);
        string[] credentials = context.Request.Headers.GetCommaSeparatedValues(Header);
        if (credentials.Length > MaxCredentials)
            throw new FormatException($"at most {MaxCredentials} ZooKeeper identities are allowed");
        string from = connection.RemoteIpAddress is { } address ? Endpoints.Text(new IPEndPoint(address, connection.RemotePort)) : "";
        var (name, source) = http.Name.Length > 0 ? (http.Name, http.Name) : (from, $"{connection.RemoteIpAddress}");
        return new(name, from, source, mayWrite, credentials);
    }

    /// <summary>Checks the ZooKeeper credentials at the member that has the tree.</summary>
    public ZnodeCaller Identify(ZnodeSender sender)
    {
        var rules = member.Frontends?.Frontend?.Options.Authentication ?? throw ZnodeErrors.NotServing();
        // The address may be a proxy's, so the ip identity is empty, and matches no entry.
        var caller = new ZnodeCaller(sender.Name, sender.From, Identities.OfAddress(""), sender.MayWrite);
        foreach (string credential in sender.Credentials)
        {
            bool isNew = _guesses.Admit(sender.Source, credential, Environment.TickCount64);
            caller = caller with { Identities = WithCredential(caller, credential, rules, isNew) };
        }
        if (rules.Admits(caller.Identities))
            return caller;
        throw Refusal(
            rules.RequiredSchemes is ["x509"]
                ? "this member requires a client certificate for znodes, which HTTP cannot present; use a ZooKeeper client"
                : $"this member requires a ZooKeeper identity of the scheme {string.Join(" or ", rules.RequiredSchemes)}; add one"
        );
    }

    /// <summary>Returns why a caller without a certificate could not connect to a client port, or null if it could.</summary>
    public static string? PortRefusal(QuorateOptions options, bool isLocal)
    {
        bool Reaches(Address? port) => port is { } open && (isLocal || !open.IsLoopback);
        if (PortSettings.PlainAddress(options) is { } plain && Reaches(Address.Parse(plain, out _)))
            return null;
        if (!Reaches(options.SecureAddress()))
            return "this member's ZooKeeper port listens only on loopback, so znodes are available only from its machine, without a proxy";
        return options.ClientCertificateMode != ClientCertificatePolicy.Need
            ? null
            : "this member's ZooKeeper port requires a client certificate, which HTTP cannot present; use a ZooKeeper client";
    }

    /// <summary>Hashes USER:PASSWORD. The frontend's function writes to the flight recorder, so only the event loop may call it.</summary>
    public string DigestOf(string userAndPassword) =>
        AuthenticationSettings.DigestFunction(member.Options.Compatibility, recording: null)(userAndPassword);

    private byte[] WithCredential(ZnodeCaller caller, string credential, AuthenticationRules rules, bool isNew)
    {
        Span<byte> proof = stackalloc byte[MaxCredentialBytes];
        if (
            credential.Split(' ') is not [("digest" or "sasl") and var scheme, var encoded]
            || !Convert.TryFromBase64String(encoded, proof, out int length)
            || Encoding.UTF8.GetString(proof[..length]).Split(':', 2) is not [var user, var password]
        )
            throw new FormatException($"{Header}: use 'digest' or 'sasl', then USER:PASSWORD (up to {MaxCredentialBytes} bytes) in Base64");
        if (scheme == "digest")
        {
            var options = new FrontendOptions { SuperDigest = member.Options.SuperDigest, Digest = DigestOf };
            return AuthenticationRules.WithProof(caller.Identities, "digest"u8, proof[..length], options)!;
        }
        if (rules.Sasl is not MemberCredentials users)
            throw Refusal("this member has no SASL users; use a digest identity");
        if (Identities.Find(caller.Identities, "sasl"u8) is not null)
            throw new FormatException("only one SASL identity is allowed");
        if (users.HasPassword(user, password))
            return rules.WithSaslUser(caller.Identities, user);
        string reason = $"the SASL user {AuditNames.Printable(user, 128)} does not exist, or the password is wrong";
        if (isNew)
            member.Audit?.Changed(new AuditedChange(caller.Name, caller.From, "login", "", IAudit.Refused + reason));
        throw Refusal(reason);
    }

    private static BadHttpRequestException Refusal(string reason) => new(reason, 403);
}
