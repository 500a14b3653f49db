using System.CommandLine;
using Quorate.Http.Data;
using Quorate.Http.Responses;

namespace Quorate.Cli.Data;

/// <summary>Implements <c>quorate services</c>, which lists the registered instances of services.</summary>
internal static class ServicesCommand
{
    public static Command Create()
    {
        var command = new Command("services", "List the registered instances of your services.");
        var options = new ClientCommandOptions(command, hasGroup: true);
        options.SetAction(command, new TimeoutOption(command), async (parsed, client, cancelled) =>
        {
            var instances = await ServiceApi.ReadAsync(options.GroupOf(parsed, client), cancelled);
            if (options.IsJson(parsed))
                instances.ForEach(static instance => DataOutput.WriteLine(instance));
            else
                Print(instances);
            return 0;
        });
        return command;
    }

    private static void Print(List<ServiceInstanceJson> instances)
    {
        if (instances.Count == 0)
            Console.WriteLine("there are no services");
        foreach (var service in instances.GroupBy(static one => $"{one.Service} (scope {one.Scope})"))
        {
            Console.WriteLine(DataOutput.Sanitize(service.Key));
            foreach (var one in service)
                Console.WriteLine(
                    DataOutput.Sanitize($"  {one.State, -12}{one.Machine}  {string.Join("  ", one.Endpoints.Select(Describe))}")
                );
        }
    }

    private static string Describe(ServiceEndpointJson endpoint) =>
        endpoint.Url.StartsWith(endpoint.Name + ":", StringComparison.Ordinal) ? endpoint.Url : $"{endpoint.Name}={endpoint.Url}";
}
