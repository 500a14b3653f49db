using Microsoft.Extensions.Options;

namespace Quorate.Client;

/// <summary>A host refuses to start with what <see cref="QuorateClient.Create(QuorateClientOptions)"/> would refuse.</summary>
internal sealed class ClientOptionsCheck(string client) : IValidateOptions<QuorateClientOptions>
{
    public ValidateOptionsResult Validate(string? name, QuorateClientOptions options)
    {
        if (name != client) return ValidateOptionsResult.Skip;
        if (string.IsNullOrWhiteSpace(options.ConnectionString))
            return ValidateOptionsResult.Fail($"The configuration has no \"ConnectionStrings:{client}\". Give it the addresses of some " +
                "members: \"10.0.0.1:2181,10.0.0.2:2181\".");
        try
        {
            ConnectionString.Apply(options);
            return ValidateOptionsResult.Success;
        }
        catch (QuorateConfigurationException wrong)
        {
            return ValidateOptionsResult.Fail($"\"ConnectionStrings:{client}\" cannot be used: {wrong.Message}");
        }
    }
}
