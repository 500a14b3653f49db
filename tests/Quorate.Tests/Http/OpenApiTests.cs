using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Quorate.Tests.Http;

/// <summary>Generates the OpenAPI schemas and the console's types from the records of the responses.</summary>
public sealed class OpenApiTests
{
    private const string Folder = "src/Quorate/Http/";
    private const string Rewrite = "QUORATE_REWRITE=1 dotnet test tests/Quorate.Tests --filter OpenApiTests";

    private static readonly JsonSerializerOptions s_readable = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    [Fact]
    public void The_schemas_are_those_of_the_records() =>
        AssertCurrent("Page/schemas.json", ResponseSchemas.Create().ToJsonString(s_readable) + "\n");

    [Fact]
    public void The_types_of_the_console_are_those_of_the_records()
    {
        var types = ResponseSchemas.Create().Select(static schema => Declare(schema.Key, schema.Value!));
        AssertCurrent("WebConsole/assets/lib/responses.d.ts", $"// Generated with: {Rewrite}\n{string.Concat(types)}");
    }

    [Fact]
    public void Every_JSON_response_refers_to_a_schema_that_exists()
    {
        string text = File.ReadAllText(Checkout.PathOf(Folder + "Page/openapi.json"));
        var description = JsonNode.Parse(text)!;
        var defined = ResponseSchemas
            .Create()
            .Concat(description["components"]!["schemas"]!.AsObject())
            .Select(static schema => schema.Key);
        Assert.Empty(Regex.Matches(text, @"#/components/schemas/(\w+)").Select(static match => match.Groups[1].Value).Except(defined));

        var responses = description["paths"]!
            .AsObject()
            .SelectMany(static path => path.Value!.AsObject().Where(static method => method.Key != "parameters"))
            .SelectMany(static method => method.Value!["responses"]!.AsObject())
            .Concat(description["components"]!["responses"]!.AsObject());
        Assert.All(responses, static response => Assert.Null(response.Value!["content"]?["application/json"]?["schema"]?["properties"]));
    }

    private static void AssertCurrent(string file, string text)
    {
        string path = Checkout.PathOf(Folder + file);
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllText(path, text);
        Assert.True(File.ReadAllText(path) == text, $"{file} is out of date. To regenerate it: {Rewrite}");
    }

    private static string Declare(string name, JsonNode schema)
    {
        var required = schema["required"]!.AsArray().Select(static one => (string)one!).ToHashSet();
        var fields = schema["properties"]!
            .AsObject()
            .Select(field => $"  {field.Key}{(required.Contains(field.Key) ? "" : "?")}: {TypeOf(field.Value!)};\n");
        return $"\nexport interface {name} {{\n{string.Concat(fields)}}}\n";
    }

    private static string TypeOf(JsonNode schema) =>
        schema["$ref"] is { } reference ? ((string)reference!).Split('/')[^1]
        : schema["oneOf"] is JsonArray choices ? string.Join(" | ", choices.Select(static choice => TypeOf(choice!)))
        : schema["enum"] is JsonArray values ? string.Join(" | ", values.Select(static value => $"'{value}'"))
        : schema["type"] is JsonArray types ? string.Join(" | ", types.Select(type => TypeOf((string)type!, schema)))
        : TypeOf((string?)schema["type"], schema);

    private static string TypeOf(string? type, JsonNode schema) =>
        type switch
        {
            null => "unknown",
            "integer" => "number",
            "array" => TypeOf(schema["items"]!) + "[]",
            "object" => $"Record<string, {TypeOf(schema["additionalProperties"]!)}>",
            _ => type,
        };
}
