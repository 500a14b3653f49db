using System.Security.Authentication;

namespace Quorate.Hosting;

/// <summary>Maps authenticated principals to the identities that <c>sasl</c> ACLs hold (access.md §8).</summary>
internal sealed class KerberosNames(CompatibilityOptions options, string defaultRealm)
{
    private readonly List<NameRule> _rules = NameRule.ParseAll(options.KerberosNameRules);

    /// <summary>Returns the identity. If no rule gives a short name, it is the whole principal.</summary>
    /// <exception cref="AuthenticationException">The principal must not log in.</exception>
    public string IdentityOf(string principal, Action<string> warn)
    {
        if (
            principal.Contains('\\', StringComparison.Ordinal)
            || principal.Split('@') is not [var name, [_, ..] realm]
            || name.Split('/') is not { Length: <= 2 } components
        )
            throw new AuthenticationException($"the principal {principal} does not have the form NAME@REALM or NAME/HOST@REALM");
        if (components is ["WELLKNOWN", "ANONYMOUS"])
            throw new AuthenticationException("the ticket is anonymous; run kinit with a principal at the client");
        var (rule, identity) = _rules
            .Select(each => (each, Name: each.Apply([realm, .. components], defaultRealm)))
            .FirstOrDefault(static result => result.Name is not null);
        if (string.IsNullOrEmpty(identity) || identity.AsSpan().ContainsAny('/', '@'))
        {
            warn(
                (identity is null ? $"no rule matches {principal}" : $"{rule.Text} gives {principal} the invalid name '{identity}'")
                    + ", so its identity is the whole principal; to shorten it, change kerberosNameRules (security.auth_to_local)"
            );
            return principal;
        }
        if (components is [_, var host] && !options.KerberosRemoveHost)
            identity += "/" + host;
        if (!options.KerberosRemoveRealm)
            identity += "@" + realm;
        if (identity != JaasFile.Super || realm == defaultRealm || rule.Text.Contains(identity, StringComparison.Ordinal))
            return identity;
        throw new AuthenticationException(
            $"{rule.Text} would turn the foreign principal {principal} into 'super', which matches every sasl ACL; "
                + "if that is intended, put a rule that names 'super' before it"
        );
    }
}
