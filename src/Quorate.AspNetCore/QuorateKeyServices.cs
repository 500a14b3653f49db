using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Options;
using Quorate.AspNetCore;
using Quorate.Client;
using Quorate.Wire;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides an extension method that stores Data Protection keys in Quorate.</summary>
public static class QuorateDataProtectionBuilderExtensions
{
    /// <summary>
    /// Stores the Data Protection key ring in a map, so that all application instances can read each other's cookies and other protected
    /// data.
    /// </summary>
    /// <remarks>
    /// You must also call <c>AddQuorateClient</c>, and pass the same name to <c>SetApplicationName</c> in all instances. The keys are
    /// stored unencrypted unless you also call one of the <c>ProtectKeysWith</c> methods.
    /// </remarks>
    /// <param name="builder">The Data Protection builder.</param>
    /// <param name="map">The name of the map in the default group.</param>
    public static IDataProtectionBuilder PersistKeysToQuorate(this IDataProtectionBuilder builder, string map = "data-protection")
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(map);
        builder.Services.AddSingleton<IConfigureOptions<KeyManagementOptions>>(provider => new ConfigureOptions<KeyManagementOptions>(
            options =>
                options.XmlRepository = new KeyRepository(
                    new BlockingMap(provider.FindQuorate(), GroupRow.DefaultName, map, BlockingMap.DefaultTimeout)
                )
        ));
        return builder;
    }
}
