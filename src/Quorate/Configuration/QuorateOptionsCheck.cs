using Microsoft.Extensions.Options;

namespace Quorate.Hosting;

/// <summary>Stops the host from starting with invalid options, and reports the same error as <c>quorate serve</c>.</summary>
internal sealed class QuorateOptionsCheck : IValidateOptions<QuorateOptions>
{
    public ValidateOptionsResult Validate(string? name, QuorateOptions options) =>
        options.Check() is { } wrong ? ValidateOptionsResult.Fail(wrong) : ValidateOptionsResult.Success;
}
