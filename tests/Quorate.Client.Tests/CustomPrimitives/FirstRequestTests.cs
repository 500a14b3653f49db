using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Shell;

namespace Quorate.Client.Tests.CustomPrimitives;

public sealed class FirstRequestTests
{
    private static int s_converters;

    /// <summary>Building a type's JSON contract is most of the work of a first request, and must not count against its time limit.</summary>
    [Fact]
    public async Task A_member_prepares_the_serializer_when_it_starts()
    {
        await using var services = new ServiceCollection()
            .AddLogging()
            .AddQuorate(o => (o.Storage, o.ZooKeeper) = ("memory", "127.0.0.1:0"))
            .AddQuoratePrimitive("echo", new Echo())
            .BuildServiceProvider();
        services.GetRequiredService<QuorateMember>().Start();

        Assert.NotEqual(0, s_converters);
    }

    [JsonConverter(typeof(OrderConverter))]
    private sealed record Order(int Number);

    private sealed class Echo : CustomPrimitive<Order, Order>
    {
        public override Order Answer(Order request, CustomRows rows) => request;
    }

    private sealed class OrderConverter : JsonConverter<Order>
    {
        public OrderConverter() => Interlocked.Increment(ref s_converters);

        public override Order Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetInt32());

        public override void Write(Utf8JsonWriter writer, Order value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.Number);
    }
}
