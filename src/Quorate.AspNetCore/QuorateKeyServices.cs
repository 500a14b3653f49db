using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Options;
using Quorate.AspNetCore;
using Quorate.Client;
using Quorate.Wire;

namespace Microsoft.Extensions.DependencyInjection;

public static class QuorateDataProtectionBuilderExtensions
{
    /// <summary>
    /// One key ring for all instances, in the map of this name, by the client of AddQuorateClient: what one protects, such as a cookie, the
    /// others can read. They need the same SetApplicationName. Whoever can read the cluster can read the keys, unless you add one of the
    /// ProtectKeysWith methods.
    /// </summary>
    public static IDataProtectionBuilder PersistKeysToQuorate(this IDataProtectionBuilder builder, string map = "data-protection")
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(map);
        builder.Services.AddSingleton<IConfigureOptions<KeyManagementOptions>>(provider => new ConfigureOptions<KeyManagementOptions>(
            options => options.XmlRepository = new KeyRepository(
                new SeatMap(provider.FindQuorate(), GroupRow.DefaultName, map, SeatMap.DefaultTimeout))));
        return builder;
    }
}
