using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Quorate.Http;
using Quorate.Http.Overview;
using Quorate.Http.Responses;
using Quorate.Http.Topology;

namespace Quorate.Tests.Http;

/// <summary>Derives a JSON schema from each record that the HTTP API serializes, with its comments as descriptions.</summary>
internal sealed class ResponseSchemas
{
    /// <summary>Released descriptions have these names, from which generators derive the names of types.</summary>
    private static readonly Dictionary<Type, string> s_names = new()
    {
        [typeof(ApiError)] = "Error",
        [typeof(GroupSummary)] = "GroupHealth",
        [typeof(MemberStatus)] = "Status",
        [typeof(PartitionRow)] = "Partition",
        [typeof(PeerView)] = "Peer",
    };

    private readonly Dictionary<string, XElement> _comments = XDocument
        .Load(Path.ChangeExtension(typeof(ResponseJson).Assembly.Location, "xml"))
        .Descendants("member")
        .ToDictionary(static member => member.Attribute("name")!.Value);

    private readonly SortedDictionary<string, JsonNode?> _schemas = new(StringComparer.Ordinal);

    public static JsonObject Create()
    {
        var created = new ResponseSchemas();
        foreach (
            var context in (JsonSerializerContext[])[ResponseContext.Default, ApiJson.Default, OverviewJson.Default, TopologyJson.Default]
        )
        foreach (var declared in context.GetType().CustomAttributes.Where(static a => a.AttributeType == typeof(JsonSerializableAttribute)))
        {
            var type = context.GetTypeInfo((Type)declared.ConstructorArguments[0].Value!)!;
            created.Add(type.ElementType is { } element ? context.GetTypeInfo(element)! : type);
        }
        return new JsonObject(created._schemas);
    }

    private static string TextOf(XElement comment) =>
        Regex.Replace(string.Concat(comment.DescendantNodes().Select(TextOf)), @"\s+", " ").Trim();

    private static string TextOf(XNode node) =>
        node switch
        {
            XText text => text.Value,
            XElement { IsEmpty: true, FirstAttribute.Value: var target } => target.Split('(')[0].Split('.', ':')[^1],
            _ => "",
        };

    private static bool IsLeftOutIfNull(JsonPropertyInfo property) =>
        property.IsGetNullable
        && (
            ((MemberInfo)property.AttributeProvider!).GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
            ?? property.Options.DefaultIgnoreCondition
        ) != JsonIgnoreCondition.Never;

    private string Add(JsonTypeInfo type)
    {
        string name = s_names.GetValueOrDefault(type.Type) ?? Regex.Replace(type.Type.Name, "Json$", "");
        if (_schemas.TryAdd(name, null))
            _schemas[name] = type.GetJsonSchemaAsNode(new() { TreatNullObliviousAsNonNullable = true, TransformSchemaNode = Transform });
        return name;
    }

    private JsonNode Transform(JsonSchemaExporterContext context, JsonNode exported)
    {
        var property = context.PropertyInfo;
        var schema = exported as JsonObject ?? [];
        bool isNullable = property is { IsGetNullable: true } && !IsLeftOutIfNull(property);
        if (context.Path.IsEmpty)
            return Complete(schema, context.TypeInfo);
        if (context.TypeInfo.Kind == JsonTypeInfoKind.Object)
        {
            var reference = new JsonObject { ["$ref"] = "#/components/schemas/" + Add(context.TypeInfo) };
            schema = isNullable ? new() { ["oneOf"] = new JsonArray(reference, new JsonObject { ["type"] = "null" }) } : reference;
        }
        else if (!isNullable && schema["type"] is JsonArray types)
            schema["type"] = types[0]!.DeepClone();
        schema.Remove("default");
        var plain = Nullable.GetUnderlyingType(context.TypeInfo.Type) ?? context.TypeInfo.Type;
        if (plain == typeof(long) || plain == typeof(ulong))
            schema["format"] = "int64";
        if (plain == typeof(byte[]))
            schema["contentEncoding"] = "base64";
        if (property?.AttributeProvider is MemberInfo member)
            Describe(schema, member);
        return schema;
    }

    private JsonObject Complete(JsonObject schema, JsonTypeInfo type)
    {
        var written = type.Properties.Where(static property => property.Get is not null && !IsLeftOutIfNull(property));
        schema["required"] = new JsonArray([.. written.Select(static property => (JsonNode)property.Name)]);
        if (_comments.GetValueOrDefault($"T:{type.Type.FullName}")?.Element("summary") is { } summary)
            schema["description"] = TextOf(summary);
        return schema;
    }

    private void Describe(JsonObject schema, MemberInfo property)
    {
        if (property.GetCustomAttribute<AllowedValuesAttribute>() is { } allowed)
            schema["enum"] = JsonSerializer.SerializeToNode(allowed.Values);
        if (_comments.GetValueOrDefault($"P:{property.DeclaringType!.FullName}.{property.Name}")?.Element("summary") is { } summary)
            schema["description"] = TextOf(summary);
    }
}
