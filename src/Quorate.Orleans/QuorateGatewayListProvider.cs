using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;

namespace Quorate.Orleans;

/// <summary>Lists the active silos that accept clients. Unlike a silo, a client may continue with a table that was replaced.</summary>
internal sealed class QuorateGatewayListProvider(MembershipStore store, IOptions<ClusterOptions> cluster, IOptions<GatewayOptions> gateways)
    : IGatewayListProvider
{
    private readonly QuorateVariable<byte[]> _table = store.TableOf(cluster.Value.ClusterId);

    public TimeSpan MaxStaleness => gateways.Value.GatewayListRefreshPeriod;

    public bool IsUpdatable => true;

    public Task InitializeGatewayListProvider() => store.WhenAvailableAsync(CheckAsync, CancellationToken.None);

    public async Task<IList<Uri>> GetGateways()
    {
        var stored = await _table.GetAsync().ConfigureAwait(false);
        var silos = stored is null ? [] : OrleansJson.Read<StoredTable>(stored.Value).Silos;
        return [.. silos.Where(static silo => silo is { Status: SiloStatus.Active, ProxyPort: not 0 }).Select(GatewayOf)];
    }

    /// <summary>With the wrong setting, a client would find no silo, or those of another service.</summary>
    private async Task CheckAsync()
    {
        await GetGateways().ConfigureAwait(false);
        var services = await store.ReadServicesAsync(CancellationToken.None).ConfigureAwait(false);
        if (services.ContainsValue(store.ServiceWithOtherSetting) && !services.ContainsValue(store.Service))
            throw new OrleansConfigurationException(
                $"The silos of the service \"{store.Service.ServiceId}\" have another value of SeparateByServiceId. Give this client the same."
            );
    }

    private static Uri GatewayOf(StoredSilo silo)
    {
        var address = SiloAddress.FromParsableString(silo.Address);
        return SiloAddress.New(address.Endpoint.Address, silo.ProxyPort, address.Generation).ToGatewayUri();
    }
}
