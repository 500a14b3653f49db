using System.Text.Json.Serialization;

namespace Quorate.Cli.Dev;

/// <summary>Serializes the demo's values without reflection, which the native build lacks.</summary>
[JsonSourceGenerationOptions(IncludeFields = true)]
[JsonSerializable(typeof(DemoStorefront.Order))]
[JsonSerializable(typeof(DemoWorkers.Email))]
internal sealed partial class DemoJson : JsonSerializerContext;
