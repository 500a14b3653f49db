using Microsoft.Extensions.Options;

namespace Quorate.Client;

/// <summary>Validates the options at host startup, with the checks that creating a client performs.</summary>
internal sealed class ClientOptionsCheck(string client) : IValidateOptions<QuorateClientOptions>
{
    public ValidateOptionsResult Validate(string? name, QuorateClientOptions options)
    {
        if (name != client)
            return ValidateOptionsResult.Skip;
        if (string.IsNullOrWhiteSpace(options.ConnectionString))
            return ValidateOptionsResult.Fail(
                $"The configuration has no \"ConnectionStrings:{client}\". Set it to member "
                    + "addresses, such as \"10.0.0.1:2181,10.0.0.2:2181\"."
            );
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
